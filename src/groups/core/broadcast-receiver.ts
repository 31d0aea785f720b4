/**
 * Decrypts and verifies the log entries and ephemeral messages that a group receives by flooding, and passes them on to
 * the group's core.
 */
import type { PeerId } from '../../base/ids.ts';
import type { Entry } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { GossipMark } from './event-outcome.ts';
import { authorOf, preverify } from '../keys/group-crypto.ts';
import type { Keyring } from '../keys/group-crypto.ts';

export interface BroadcastsPort {
  /** The signature contexts (domain-separation prefixes) of stored messages, and of ephemeral ones. */
  readonly contexts: readonly Uint8Array[];
  readonly ephemeralContexts: readonly Uint8Array[];
  readonly ring: Keyring;
  readonly members: MembershipLog;
  /** Decodes signed messages, and returns those whose signatures are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  /** Stores a message with a valid signature. */
  take(entry: Entry): void;
  /** Handles a decrypted ephemeral message. @returns whether it may be forwarded */
  ephemeral(bytes: Uint8Array, from: PeerId | undefined): boolean;
}

export class BroadcastReceiver {
  readonly #port: BroadcastsPort;
  /**
   * True once a broadcast came with an unknown group key or author. The core resets the flag when it asks the
   * neighbours for the messages that it has missed.
   */
  isBehind = false;

  constructor(port: BroadcastsPort) {
    this.#port = port;
  }

  /**
   * Verifies the signature of an incoming group message asynchronously, ahead of time. When the message is then passed
   * to {@link receive}, which is synchronous, its signature check reuses the result. This call does not change the
   * group's state.
   */
  async preverify(mark: GossipMark, sealed: Uint8Array, from: PeerId): Promise<void> {
    const bytes = this.#port.ring.open(mark, sealed);
    if (bytes === undefined || (mark === 'now' && authorOf(bytes) === from)) return;
    const [context] = this.#port[mark === 'said' ? 'contexts' : 'ephemeralContexts'];
    await preverify(context!, bytes);
  }

  /**
   * Decrypts, verifies and applies one broadcast.
   * @param from the neighbour whose link delivered it
   * @returns whether it may be forwarded
   */
  receive(mark: GossipMark, sealed: Uint8Array, from?: PeerId): boolean {
    const bytes = this.#open(mark, sealed);
    if (bytes === undefined) return false;
    return mark === 'said' ? this.#take(this.#port.read([bytes])[0]) : this.#port.ephemeral(bytes, from);
  }

  /**
   * Decrypts, verifies and stores the group messages of one frame as a batch. This can save signature checks: if a
   * message contains the hash of its author's previous message, verifying its signature authenticates that one, too.
   * @returns whether each message may be forwarded
   */
  receiveBatch(run: readonly (Uint8Array | undefined)[]): readonly boolean[] {
    const opened = run.map((sealed) => sealed && this.#open('said', sealed));
    const list = opened.filter((bytes) => bytes !== undefined);
    const genuine = new Map(this.#port.read(list).map((entry) => [entry.signed, entry]));
    return opened.map((bytes) => bytes !== undefined && this.#take(genuine.get(bytes)));
  }

  #open(mark: GossipMark, sealed: Uint8Array): Uint8Array | undefined {
    const bytes = this.#port.ring.open(mark, sealed);
    // If the broadcast cannot be decrypted, this device may have missed a rotation of the group key, so note that it
    // has to catch up. Once it has the new key, anti-entropy recovers the message.
    this.isBehind ||= bytes === undefined;
    return bytes;
  }

  #take(entry: Entry | undefined): boolean {
    if (entry === undefined) return false;
    const author = this.#port.members.members.get(entry.author);
    // An unknown author may be a new member whose grant has not arrived yet, so note that this device has to catch up.
    // Once it has the grant, anti-entropy recovers the message.
    if (author === undefined) return (this.isBehind = true);
    this.#port.take(entry);
    return entry.number <= author.upTo;
  }
}
