/** The hybrid logical clock (Kulkarni et al., 2014) that gives a call its `count`. See docs/protocol/topics.md. */

/** A clock follows any count up to this: the year 10889 in milliseconds (our choice). */
const HORIZON: number = 2 ** 48;
/** The most that a call advances a clock beyond the horizon, and the most minutes that a count has. */
const MAX_STEP: number = 2 ** 24;
/** 1 January 2026, UTC. Stored calls count their minutes from it. One step lasts until 2057. */
const EPOCH_MS = 1_767_225_600_000;

export class CallClock {
  /** The highest count that the clock has followed. */
  latest = 0;
  readonly #unit: 'ms' | 'minutes';

  constructor(unit: 'ms' | 'minutes') {
    this.#unit = unit;
  }

  /** The count of a new call. Without `nowMs`, as under `pass`, this is a Lamport clock. */
  next(nowMs = 0): number {
    const time = this.#unit === 'ms' ? Math.min(nowMs, HORIZON) : Math.min((nowMs - EPOCH_MS) / 60_000, MAX_STEP);
    return (this.latest = Math.max(this.latest + 1, Math.floor(time)));
  }

  /** A count too far ahead is ignored, not clamped: otherwise each replay of it would advance the clock again. */
  witness(count: number): void {
    if (count > this.latest && count <= Math.max(this.latest, HORIZON) + MAX_STEP) this.latest = count;
  }
}
