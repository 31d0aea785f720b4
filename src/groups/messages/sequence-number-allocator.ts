/** Chooses the sequence number and the Lamport timestamp of this device's next message. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { Entry, MessageLog } from './message-log.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/**
 * The greatest clock skew between members, in ms: nodes whose clocks differ by more do not connect. A timestamp that is
 * further ahead comes from a wrong clock, and is ignored.
 */
const MAX_AHEAD_MS: number = 24 * 3_600_000;
/**
 * The start of 2023, before any group existed. If the local clock shows an earlier time, it must have been reset. This
 * device then skips the check that ignores message timestamps which are too far ahead of its clock.
 */
const FIRST_GROUP_MS = 1_672_531_200_000;
/**
 * After a restore from a backup, a neighbour's version vector may show that this device has used higher sequence
 * numbers than it has stored. The device then skips those numbers, so as not to reuse them. If the neighbour's number
 * is more than this far above the highest stored one, it is ignored (our choice).
 */
const MAX_LOST = 100_000;

export class OwnSequence {
  readonly #our: PeerId;
  readonly #log: MessageLog;
  /** The lowest sequence number that this device's next message may have. */
  #from: number;
  /**
   * The Lamport timestamp of this device's last message before it left the group. After a rejoin, new messages sort
   * after that message, even if the log no longer has it.
   */
  readonly #pastOrder: number;

  /**
   * @param from the lowest sequence number to use, which was saved when this device last skipped numbers, as after a
   *   restore from a backup
   * @param past set if this device has left the group before
   */
  constructor(our: PeerId, log: MessageLog, from: number = 1, past?: PastMembership) {
    this.#our = our;
    this.#log = log;
    this.#from = Math.max(from, (past?.number ?? 0) + 1);
    this.#pastOrder = past?.order ?? 0;
  }

  /**
   * The sequence number, Lamport timestamp and predecessor of this device's next message.
   * @param nowMs the wall clock, or 0 if the group orders by a counter alone
   */
  next(nowMs: number): { readonly number: number; readonly order: number; readonly before: Entry | undefined } {
    const number = Math.max(this.#log.high(this.#our) + 1, this.#from);
    // The timestamp exceeds all that this device has seen, so that a reply never sorts before its question.
    return {
      number,
      order: Math.max(
        nowMs,
        this.#log.lastTimestamp(limitAt(nowMs)) + 1,
        Math.min(this.#pastOrder, limitAt(nowMs)) + 1,
      ),
      before: this.#log.get(this.#our, number - 1),
    };
  }

  /**
   * Reads a neighbour's version vector. After a restore from a backup it may name messages of this device that are
   * missing here, whose numbers must not be reused.
   */
  recall(summary: unknown): void {
    const line = (summary as Readonly<Record<PeerId, unknown>> | undefined)?.[this.#our];
    const last: unknown = Array.isArray(line) ? line[1] : undefined;
    if (typeof last === 'number' && last <= this.#log.high(this.#our) + MAX_LOST)
      this.#from = Math.max(this.#from, last + 1);
  }

  /**
   * Makes this device number its future messages from `number` or higher. A device that was restored from a backup does
   * not know which sequence numbers it has used since that backup. It passes the current time in ms as `number`, since
   * that is larger than any of them.
   * @returns the lowest sequence number that is now allowed, which the caller saves to disk
   */
  skipTo(number: number): number {
    this.#from = Math.max(this.#from, number);
    return this.#from;
  }
}

/**
 * The highest timestamp that a member with a correct clock can have written by now: the local time plus the allowed
 * clock skew. There is no limit if the local clock shows a date before 2023, and so is itself wrong.
 */
function limitAt(nowMs: number): number {
  return nowMs < FIRST_GROUP_MS ? Infinity : nowMs + MAX_AHEAD_MS;
}
