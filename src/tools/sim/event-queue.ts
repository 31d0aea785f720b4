/** A virtual clock and what is planned on it. Pure. */
import { Heap } from './heap.ts';

export class DiscreteEventQueue {
  readonly #heap = new Heap<() => void>();
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /** What is planned for the same time runs in the order it was added. */
  add(atMs: number, run: () => void): void {
    this.#heap.push(atMs, run);
  }

  /** Runs all that is due by `untilMs`, and sets the clock to it. */
  runUntil(untilMs: number): void {
    while (this.#heap.nextMs <= untilMs) {
      this.#nowMs = this.#heap.nextMs;
      this.#heap.pop()!();
    }
    this.#nowMs = untilMs;
  }
}
