/**
 * Sequence numbers for this device's ephemeral messages. A number is a timestamp, so receivers can detect replays. It
 * rises with each message, also after the clock was set back, because members refuse lower numbers than they have seen.
 * Sans-I/O.
 */

/** How far the saved number may lag behind the last one, in ms (our choice: one more write a minute). */
const SAVE_EVERY_MS = 60_000;
/** A burst of messages may run this far ahead of the clock, in ms. A larger lead means that the clock was set back. */
const MOMENT_MS = 1_000;

export class EphemeralSequenceNumbers {
  #last = 0;
  #saved: number;
  /** The offset of the numbers from the clock, in ms. It is 0 unless the clock was set back. */
  #aheadMs = 0;

  /** @param saved the last number on disk */
  constructor(saved: number = 0, nowMs: number = saved) {
    this.#saved = saved;
    // The clock was set back since the last run, whose numbers were all below this bound.
    if (nowMs < saved) this.#last = saved + SAVE_EVERY_MS;
  }

  next(nowMs: number): number {
    if (nowMs + this.#aheadMs < this.#last - MOMENT_MS) this.#aheadMs = this.#last + 1 - nowMs;
    this.#last = Math.max(this.#last + 1, nowMs + this.#aheadMs);
    return this.#last;
  }

  /** The number to save, at most once in {@link SAVE_EVERY_MS}. Reading it counts as saving it. */
  get toSave(): number | undefined {
    if (this.#last < this.#saved + SAVE_EVERY_MS) return undefined;
    this.#saved = this.#last;
    return this.#saved;
  }
}
