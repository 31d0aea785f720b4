/**
 * Sequence numbers for this device's ephemeral messages. A number is a timestamp, so receivers can detect replays. It
 * rises with each message, also after the clock was set back, because members refuse lower numbers than they have seen.
 * Sans-I/O.
 */

/**
 * Ephemeral messages are numbered by the time in ms. The last number used is saved only when it is this far ahead of
 * the saved one (our choice). That costs at most one extra disk write a minute.
 */
const SAVE_EVERY_MS = 60_000;
/**
 * Ephemeral messages are numbered by the time in ms, and each number must be higher than the last. So in a burst the
 * numbers may run ahead of the clock, by up to this much. A larger lead means that the clock was set back.
 */
const MOMENT_MS = 1_000;

export class EphemeralSequenceNumbers {
  #last = 0;
  #saved: number;
  /**
   * The offset of the message numbers, which are timestamps, from the clock, in ms. It is 0 unless the clock was set
   * back.
   */
  #aheadMs = 0;

  /** @param saved the number, a timestamp, that was last saved for this device's ephemeral messages */
  constructor(saved: number = 0, nowMs: number = saved) {
    this.#saved = saved;
    // Ephemeral messages are numbered by the clock, which was set back since the node last ran. Members refuse lower
    // numbers than they have seen, so numbering resumes at `saved + SAVE_EVERY_MS`, which exceeds all numbers used
    // before.
    if (nowMs < saved) this.#last = saved + SAVE_EVERY_MS;
  }

  next(nowMs: number): number {
    if (nowMs + this.#aheadMs < this.#last - MOMENT_MS) this.#aheadMs = this.#last + 1 - nowMs;
    this.#last = Math.max(this.#last + 1, nowMs + this.#aheadMs);
    return this.#last;
  }

  /**
   * The last message number if it is due to be saved, which is at most once in {@link SAVE_EVERY_MS}, and otherwise
   * `undefined`. The getter assumes that the caller saves it.
   */
  get toSave(): number | undefined {
    if (this.#last < this.#saved + SAVE_EVERY_MS) return undefined;
    this.#saved = this.#last;
    return this.#saved;
  }
}
