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
   * Ephemeral messages are numbered by the time in ms, and their numbers must keep rising. If the clock is set back,
   * this offset is added to its time so that they still do. Otherwise the offset is 0.
   */
  #aheadMs = 0;

  /**
   * Resumes the numbering of this device's ephemeral messages, whose sequence numbers are timestamps in ms.
   * @param saved the last such sequence number that was saved to disk; 0 if there is none
   */
  constructor(saved: number = 0, nowMs: number = saved) {
    this.#saved = saved;
    // Ephemeral messages use the current time in ms as their sequence number, and members refuse a number lower than
    // one that they have seen. If the clock is behind the last number saved to disk, it was set back since the node
    // last ran. A number is saved whenever it is a minute (`SAVE_EVERY_MS`) ahead of the previously saved one, so
    // resuming a minute after the saved number skips all numbers that were already used.
    if (nowMs < saved) this.#last = saved + SAVE_EVERY_MS;
  }

  next(nowMs: number): number {
    if (nowMs + this.#aheadMs < this.#last - MOMENT_MS) this.#aheadMs = this.#last + 1 - nowMs;
    this.#last = Math.max(this.#last + 1, nowMs + this.#aheadMs);
    return this.#last;
  }

  /**
   * The sequence number of this device's last ephemeral message if it is due to be saved to disk, and otherwise
   * `undefined`. These numbers are timestamps, and one is due once it is {@link SAVE_EVERY_MS} ahead of the number last
   * saved. The getter marks the number that it returns as saved, so the caller must save it.
   */
  get toSave(): number | undefined {
    if (this.#last < this.#saved + SAVE_EVERY_MS) return undefined;
    this.#saved = this.#last;
    return this.#saved;
  }
}
