/**
 * Ephemeral messages of one group, such as cursors, typing and heartbeats (docs/protocol/ephemeral.md). It signs this
 * device's, and verifies and rate-limits those of others. They are never stored, so an offline member never gets them.
 * Only the number of this device's last one is saved.
 */
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { EphemeralLimiter } from './ephemeral-limiter.ts';
import type { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import { EphemeralSequenceNumbers } from './ephemeral-sequence-numbers.ts';
import type { HeartbeatPlan } from './failure-detector.ts';
import { LAST_EPHEMERAL } from '../core/group-storage.ts';
import { authorOf, type Keyring } from '../keys/keyring.ts';
import { HeartbeatPayloads } from './heartbeat-payloads.ts';
import { isSame } from '../sync/summaries.ts';
import type { AntiEntropy, SyncMessage } from '../sync/anti-entropy.ts';
import { MAX_KIND_CHARACTERS, ephemeralOf, type EphemeralMessage } from '../messages/wire-format-codecs.ts';

/** The limiter's key for all unknown authors, who share one rate limit. */
const SOMEBODY = 'somebody';
/** The name of the unrequested `give` in which a device that comes online gets the last heartbeats of all others. */
export const HEARTBEATS = 'signs';
/** Heartbeats and receipts pass an embargo, or members would take this device for offline. */
const PRESENCE_KINDS = ['here', 'gone', 'got'];

export interface EphemeralMessagesPort {
  readonly our: PeerId;
  readonly maxRumorBytes: number;
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly ring: Keyring;
  readonly sync: Pick<AntiEntropy, 'neighbours'>;
  sign(body: unknown): Uint8Array;
  isGenuine(bytes: Uint8Array): boolean;
  isEmbargoed(): boolean;
  /** The effects of the current event. */
  outcome(): EventOutcome;
  give(to: PeerId, message: SyncMessage): void;
}

export class EphemeralMessages {
  readonly heartbeats: HeartbeatPayloads;
  readonly #port: EphemeralMessagesPort;
  readonly #limiter = new EphemeralLimiter();
  readonly #numbers: EphemeralSequenceNumbers;
  /** The user's status (the value of `group.show`) in this device's last heartbeat. */
  #status: unknown;

  /** @param lastNumber the saved number of this device's last ephemeral message */
  constructor(port: EphemeralMessagesPort, lastNumber: number | undefined, nowMs: number) {
    this.#port = port;
    this.heartbeats = new HeartbeatPayloads(port.log, port.members);
    this.#numbers = new EphemeralSequenceNumbers(lastNumber, nowMs);
  }

  /**
   * Signs, encrypts and broadcasts an ephemeral message.
   * @returns its number, unless it is refused
   * @throws HearsayError `HEARSAY_TOO_LARGE`
   */
  send(kind: string, data: unknown, nowMs: number, isRoutine: boolean = false): number | undefined {
    const { our, members, ring, maxRumorBytes } = this.#port;
    const outcome = this.#port.outcome();
    const refuse = (reason: string): undefined => void (outcome.refused ??= reason);
    if (kind.length > MAX_KIND_CHARACTERS) return refuse('too-long');
    if (!members.isIn(our)) return refuse('not-a-member');
    const number = this.#numbers.next(nowMs);
    if (!this.#limiter.admits(our, number, nowMs)) return refuse('too-many');
    const bytes = this.#port.sign([kind, number, data]);
    const sealed = ring.seal('now', bytes);
    if (sealed !== undefined && sealed.length > maxRumorBytes)
      throw new HearsayError('HEARSAY_TOO_LARGE', {
        field: 'data',
        message: `Members who are online can get at most ${maxRumorBytes} bytes at once, with \`ephemeral: true\` and \`show\`. This has ${sealed.length}.`,
      });
    if (kind === 'here') this.heartbeats.remember({ author: our, kind, number, data, signed: bytes }, nowMs);
    const { toSave } = this.#numbers;
    if (toSave !== undefined) outcome.saves.push([LAST_EPHEMERAL, toSave]);
    const isWithheld = this.#port.isEmbargoed() && !PRESENCE_KINDS.includes(kind);
    if (sealed !== undefined && !isWithheld) outcome.published.push(['now', sealed, isRoutine]);
    return number;
  }

  /** Broadcasts a heartbeat, with the number of this device's last stored message. */
  sendHeartbeat(shown: unknown, plan: HeartbeatPlan | undefined, nowMs: number): void {
    const { our, sync } = this.#port;
    const status = this.#port.isEmbargoed() ? this.#status : shown;
    const heartbeat = this.heartbeats.next(our, status, plan, sync.neighbours);
    this.send('here', heartbeat, nowMs, plan?.isRoutine === true && isSame(status, this.#status));
    this.#status = status;
  }

  /**
   * Verifies and applies a decrypted ephemeral message, and returns whether it may be forwarded. If the link `from` is
   * the author's own, that proves as much as the signature, which only the next receiver then checks.
   */
  receive(bytes: Uint8Array, nowMs: number, from?: PeerId): boolean {
    const { our, members } = this.#port;
    const ephemeral = authorOf(bytes) === from || this.#port.isGenuine(bytes) ? ephemeralOf(bytes) : undefined;
    if (ephemeral === undefined || !this.#isWelcome(ephemeral, nowMs)) return false;
    const { author, kind } = ephemeral;
    const isMember = members.isIn(author);
    if (isMember && kind === 'gone') this.heartbeats.left(author);
    const teller = isMember && kind === 'here' ? this.heartbeats.receive(ephemeral, nowMs) : undefined;
    this.#notify({ type: 'now', message: ephemeral });
    if (teller !== our || !members.mayRead(author)) return true;
    const heartbeats = encodePayload(this.heartbeats.all(author, nowMs));
    this.#port.give(author, { type: 'give', name: HEARTBEATS, part: 0, of: 1, bytes: heartbeats });
    return true;
  }

  /** Applies the last heartbeats of the online devices, which a neighbour sends when this device comes online. */
  receiveForwarded(heartbeats: readonly Uint8Array[], nowMs: number): void {
    for (const ephemeral of heartbeats.flatMap((one) => (this.#port.isGenuine(one) ? (ephemeralOf(one) ?? []) : []))) {
      if (
        ephemeral.kind !== 'here' ||
        !this.#port.members.isIn(ephemeral.author) ||
        !this.heartbeats.isNewer(ephemeral)
      )
        continue;
      this.heartbeats.receive(ephemeral, nowMs);
      this.#notify({ type: 'now', message: { ...ephemeral, kind: 'told' } });
    }
  }

  /** False for a message of a removed device, for one over the rate limit, and for a stale one. */
  #isWelcome({ author, number }: EphemeralMessage, nowMs: number): boolean {
    const { members } = this.#port;
    // The clocks of unknown authors differ, so their numbers cannot be compared, and only the rate is limited.
    if (!members.members.has(author)) return this.#limiter.admits(SOMEBODY, nowMs, nowMs);
    return members.isIn(author) && this.#limiter.admits(author, number, nowMs);
  }

  #notify(update: GroupUpdate): void {
    this.#port.outcome().updates.push(update);
  }
}
