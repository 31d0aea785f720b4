/** Chooses the sequence number and the Lamport timestamp of this device's next message. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { Entry, MessageLog } from './message-log.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** The greatest clock skew between connected members, in ms. A timestamp that is further ahead is ignored. */
const MAX_AHEAD_MS: number = 24 * 3_600_000;
/** The start of 2023, before any group existed. An earlier clock has been reset, and cannot judge timestamps. */
const FIRST_GROUP_MS = 1_672_531_200_000;
/** The most messages of this device that a neighbour may claim beyond those stored here (our choice). */
const MAX_LOST = 100_000;

export class OwnSequence {
  readonly #our: PeerId;
  readonly #log: MessageLog;
  /** The lowest sequence number that this device's next message may have. */
  #from: number;
  /** The last timestamp of an earlier membership. The next message sorts after it, even if the log lacks that one. */
  readonly #pastOrder: number;

  /**
   * @param from the saved result of {@link skipTo}
   * @param past set if this device has left the group before
   */
  constructor(our: PeerId, log: MessageLog, from: number = 1, past?: PastMembership) {
    this.#our = our;
    this.#log = log;
    this.#from = Math.max(from, (past?.number ?? 0) + 1);
    this.#pastOrder = past?.order ?? 0;
  }

  /** The position of the next message. @param nowMs the wall clock, or 0 if the group orders by a counter alone */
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

  /** Reads a neighbour's version vector, which after a restore may name numbers that this device must not reuse. */
  recall(summary: unknown): void {
    const line = (summary as Readonly<Record<PeerId, unknown>> | undefined)?.[this.#our];
    const last: unknown = Array.isArray(line) ? line[1] : undefined;
    if (typeof last === 'number' && last <= this.#log.high(this.#our) + MAX_LOST)
      this.#from = Math.max(this.#from, last + 1);
  }

  /**
   * Skips all numbers below this one. After a restore it is the time in ms, which no lost message can have reached.
   * @returns the number to save
   */
  skipTo(number: number): number {
    this.#from = Math.max(this.#from, number);
    return this.#from;
  }
}

/** The highest timestamp that is plausible at this time. */
function limitAt(nowMs: number): number {
  return nowMs < FIRST_GROUP_MS ? Infinity : nowMs + MAX_AHEAD_MS;
}
