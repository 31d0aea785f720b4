/** One timer for many times: it rings at the earliest. */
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

  /** @param atMs ms since 1970. Does nothing if it rings before */
  set(atMs: number): void {
    if (atMs >= this.#atMs) return;
    this.#cancel();
    this.#atMs = atMs;
    this.#cancel = this.#clock.after(Math.max(0, atMs - this.#clock.now()), () => {
      this.#atMs = Infinity;
      this.#ring();
    });
  }

  /** It does not ring until it is set again. */
  clear(): void {
    this.#cancel();
    if (this.#atMs !== -Infinity) this.#atMs = Infinity;
  }

  /** It never rings again, whatever is set. */
  stop(): void {
    this.#cancel();
    this.#atMs = -Infinity;
  }
}
