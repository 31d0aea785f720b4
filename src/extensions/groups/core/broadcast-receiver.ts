/**
 * Decrypts and verifies the log entries and ephemeral messages that a group receives by flooding, and passes them on to
 * the group's core.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Entry } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { GossipMark } from './event-outcome.ts';
import { authorOf, preverify, type Keyring } from '../keys/keyring.ts';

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
  /** True once a broadcast came with an unknown key or author. The core resets it when it asks the neighbours. */
  isBehind = false;

  constructor(port: BroadcastsPort) {
    this.#port = port;
  }

  /** Pre-verifies the signature of a broadcast that {@link receive} gets next. Changes no state. */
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

  /** Reads a frame's messages as a batch: one signature proves a hash chain. @returns whether each may be forwarded */
  receiveBatch(run: readonly (Uint8Array | undefined)[]): readonly boolean[] {
    const opened = run.map((sealed) => sealed && this.#open('said', sealed));
    const list = opened.filter((bytes) => bytes !== undefined);
    const genuine = new Map(this.#port.read(list).map((entry) => [entry.signed, entry]));
    return opened.map((bytes) => bytes !== undefined && this.#take(genuine.get(bytes)));
  }

  #open(mark: GossipMark, sealed: Uint8Array): Uint8Array | undefined {
    const bytes = this.#port.ring.open(mark, sealed);
    // The group key may have rotated. Once the new key is here, anti-entropy recovers the message.
    this.isBehind ||= bytes === undefined;
    return bytes;
  }

  #take(entry: Entry | undefined): boolean {
    if (entry === undefined) return false;
    const author = this.#port.members.members.get(entry.author);
    // The author may be a new member. Once its grant is here, anti-entropy recovers the message.
    if (author === undefined) return (this.isBehind = true);
    this.#port.take(entry);
    return entry.number <= author.upTo;
  }
}
