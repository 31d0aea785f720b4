/** A token bucket rate limiter. It starts full, and may be overdrawn. Sans-I/O. */
export class TokenBucket {
  readonly #perSecond: number;
  readonly #capacity: number;
  #tokens: number;
  #atMs: number;

  constructor(perSecond: number, capacity: number, nowMs: number) {
    this.#perSecond = perSecond;
    this.#capacity = capacity;
    this.#tokens = capacity;
    this.#atMs = nowMs;
  }

  /** Adds the tokens earned since the last call. @returns the balance, which is negative after an overdraft */
  refill(nowMs: number): number {
    // A clock that was set back must not take tokens away.
    const earned = (Math.max(0, nowMs - this.#atMs) * this.#perSecond) / 1000;
    this.#atMs = nowMs;
    this.#tokens = Math.min(this.#capacity, this.#tokens + earned);
    return this.#tokens;
  }

  /** Takes tokens, even if that overdraws the bucket. @returns how long to wait before taking more, in ms */
  take(tokens: number, nowMs: number): number {
    this.#tokens = this.refill(nowMs) - tokens;
    return this.#tokens >= 0 ? 0 : Math.ceil((-this.#tokens * 1000) / this.#perSecond);
  }
}
