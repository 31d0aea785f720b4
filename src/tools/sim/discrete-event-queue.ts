/** The event queue and virtual clock of a discrete-event simulation. Sans-I/O. */
import { MinHeap } from './min-heap.ts';

export class DiscreteEventQueue {
  readonly #heap = new MinHeap<() => void>();
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Schedules an event. Events for the same time run in insertion order. */
  add(atMs: number, run: () => void): void {
    this.#heap.push(atMs, run);
  }

  /** Runs all events due by `untilMs`, and sets the clock to that time. */
  runUntil(untilMs: number): void {
    while (this.#heap.nextMs <= untilMs) {
      this.#nowMs = this.#heap.nextMs;
      this.#heap.pop()!();
    }
    this.#nowMs = untilMs;
  }
}
