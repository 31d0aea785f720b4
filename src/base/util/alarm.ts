/** A single timer for many deadlines: it fires at the earliest one. */
import type { Clock } from '../clock.ts';

export class Alarm {
  readonly #clock: Clock;
  readonly #ring: () => void;
  #atMs = Infinity;
  #cancel: () => void = () => undefined;

  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /** Sets a deadline, in ms since 1970. Does nothing if an earlier one is pending. */
  set(atMs: number): void {
    if (atMs >= this.#atMs) return;
    this.#cancel();
    this.#atMs = atMs;
    this.#cancel = this.#clock.after(Math.max(0, atMs - this.#clock.now()), () => {
      this.#atMs = Infinity;
      this.#ring();
    });
  }

  /** Cancels the pending deadline, so that the timer does not fire. A new deadline can be set afterwards. */
  clear(): void {
    this.#cancel();
    if (this.#atMs !== -Infinity) this.#atMs = Infinity;
  }

  /** Cancels the alarm permanently: later calls of `set` do nothing. */
  stop(): void {
    this.#cancel();
    this.#atMs = -Infinity;
  }
}
