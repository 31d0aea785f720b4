/** Decides which number and which place in the order our next message gets. Pure. */
import type { PeerId } from '../../base/ids.ts';
import type { Entry, MessageLog } from './log.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/**
 * How far the clocks of members may be apart, in ms. Nodes whose clocks differ by more do not connect. So a time that
 * is further ahead is of a clock that was wrong, and we do not follow it.
 */
const MAX_AHEAD_MS: number = 24 * 3_600_000;
/** 2023, before the first group. A clock without a battery starts earlier, and knows less than any message. */
const FIRST_GROUP_MS = 1_672_531_200_000;
/** How many of our own messages a neighbour may know that we do not (our choice). */
const MAX_LOST = 100_000;

export class OwnSequence {
  readonly #our: PeerId;
  readonly #log: MessageLog;
  /** The next message has at least this number. */
  #from: number;
  /** The next message sorts after this, although the log may not have our earlier ones back yet. */
  readonly #pastOrder: number;

  /** @param from what {@link skipTo} returned @param past if this device has left the group before */
  constructor(our: PeerId, log: MessageLog, from: number = 1, past?: PastMembership) {
    this.#our = our;
    this.#log = log;
    this.#from = Math.max(from, (past?.number ?? 0) + 1);
    this.#pastOrder = past?.order ?? 0;
  }

  /** @param nowMs 0 if no clock takes part in the order */
  next(nowMs: number): { readonly number: number; readonly order: number; readonly before: Entry | undefined } {
    const number = Math.max(this.#log.high(this.#our) + 1, this.#from);
    // After everything that we have seen, so that an answer never sorts before its question.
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
   * A neighbour says which messages it has. If this device was restored from a backup, some of ours are among them that
   * we lack. We must not use their numbers again.
   */
  recall(summary: unknown): void {
    const line = (summary as Readonly<Record<PeerId, unknown>> | undefined)?.[this.#our];
    const last: unknown = Array.isArray(line) ? line[1] : undefined;
    if (typeof last === 'number' && last <= this.#log.high(this.#our) + MAX_LOST)
      this.#from = Math.max(this.#from, last + 1);
  }

  /**
   * Uses no number below this one. After a restore that is the time, since no lost message can have one so high.
   * @returns the number to save
   */
  skipTo(number: number): number {
    this.#from = Math.max(this.#from, number);
    return this.#from;
  }
}

/** The latest time that we follow. */
function limitAt(nowMs: number): number {
  return nowMs < FIRST_GROUP_MS ? Infinity : nowMs + MAX_AHEAD_MS;
}
