/**
 * Numbers what only matters now. A number is a time, so that it tells old messages from new ones. It rises with each
 * message, also after somebody has set our clock back: members refuse lower numbers than they know. Pure.
 */

/** How far the number on disk may be behind, in ms (our choice: one more write a minute). */
const SAVE_EVERY_MS = 60_000;
/** Messages of one moment count on from each other. Past this, the clock has gone back, in ms. */
const MOMENT_MS = 1_000;

export class EphemeralNumbers {
  #last = 0;
  #saved: number;
  /** How far the numbers are ahead of the clock. */
  #aheadMs = 0;

  /** @param saved the last number on disk */
  constructor(saved: number = 0, nowMs: number = saved) {
    this.#saved = saved;
    // The clock has gone back since. The last number was less than this.
    if (nowMs < saved) this.#last = saved + SAVE_EVERY_MS;
  }

  next(nowMs: number): number {
    if (nowMs + this.#aheadMs < this.#last - MOMENT_MS) this.#aheadMs = this.#last + 1 - nowMs;
    this.#last = Math.max(this.#last + 1, nowMs + this.#aheadMs);
    return this.#last;
  }

  /** @returns the number to save, if it is time for that */
  get toSave(): number | undefined {
    if (this.#last < this.#saved + SAVE_EVERY_MS) return undefined;
    this.#saved = this.#last;
    return this.#saved;
  }
}
