/**
 * A virtual clock for real nodes. It jumps to the next event as soon as all nodes are idle. Nodes interact only through
 * events that were scheduled earlier, so the order in which they work at one instant does not matter. I/O adapter.
 */
import type { VirtualClock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import { MinHeap } from '../min-heap.ts';

/** The virtual start time: 2026-01-01T00:00Z. */
const START_MS = 1_767_225_600_000;
/** How long {@link VirtualTime.until} waits (our choice: the longest back-off before a node redials a pal). */
const UNTIL_TIMEOUT_MS = 600_000;

interface ScheduledEvent {
  readonly atMs: number;
  /** The index of the node that scheduled the event. It orders events with equal times deterministically. */
  readonly owner: number;
  run: (() => void) | undefined;
}

export class VirtualTime {
  readonly #queue = new MinHeap<ScheduledEvent>();
  /** Events scheduled at the current instant, which `#advance` sorts into the queue. */
  #new: ScheduledEvent[] = [];
  #nowMs = 0;
  readonly #idle: () => Promise<void>;

  /** @param untilIdle resolves once the nodes have nothing more to do at this moment */
  constructor(untilIdle: () => Promise<void> = idle) {
    this.#idle = untilIdle;
  }

  /** Virtual time since the start. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Schedules an event. @returns a function that cancels it */
  after(delayMs: number, owner: number, run: () => void): () => void {
    const event: ScheduledEvent = { atMs: this.#nowMs + Math.max(0, Math.ceil(delayMs)), owner, run };
    this.#new.push(event);
    return () => (event.run = undefined);
  }

  clockOf(owner: number): VirtualClock {
    const after: VirtualClock['after'] = (delayMs, run) => this.after(delayMs, owner, run);
    return { isVirtual: true, now: () => START_MS + this.#nowMs, after };
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    do await this.#idle();
    while (this.#advance(endMs));
    this.#nowMs = Math.max(this.#nowMs, endMs);
  }

  /** Moves the clock at once, as if all computers had slept. The timers that fall due fire late, and in order. */
  jump(ms: number): void {
    this.#nowMs += ms;
  }

  /** Lets time pass until the promise settles. @throws HearsayError `HEARSAY_TIMEOUT` after ten minutes */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isOver = false;
    const over = (): void => void (isOver = true);
    promise.then(over, over);
    const endMs = this.#nowMs + UNTIL_TIMEOUT_MS;
    do await this.#idle();
    while (!isOver && this.#advance(endMs));
    if (isOver) return promise;
    this.#nowMs = Math.max(this.#nowMs, endMs);
    throw new HearsayError('HEARSAY_TIMEOUT', {
      field: 'until',
      message: 'The promise did not settle within ten simulated minutes. Is somebody away that it waits for?',
    });
  }

  /** Runs the events of the next instant that has any. @returns whether there was one by `untilMs` */
  #advance(untilMs: number): boolean {
    // The sort is stable, so each node's events keep their order.
    for (const event of this.#new.sort((a, b) => a.owner - b.owner)) this.#queue.push(event.atMs, event);
    this.#new = [];
    let hasRun = false;
    // Skip instants whose events were all cancelled, without waiting for the nodes.
    while (!hasRun && this.#queue.nextMs <= untilMs) {
      const { nextMs } = this.#queue;
      this.#nowMs = Math.max(this.#nowMs, nextMs);
      while (this.#queue.nextMs === nextMs) {
        const run = this.#queue.pop()?.run;
        hasRun ||= run !== undefined;
        run?.();
      }
    }
    return hasRun;
  }
}

/** The number of simulations that are waiting in {@link idle}. */
let waiting = 0;

/** Resolves when the only pending immediates are this function's, since nodes work in immediates and microtasks. */
async function idle(): Promise<void> {
  waiting += 1;
  do await new Promise<void>((resolve) => void setImmediate(resolve));
  while (process.getActiveResourcesInfo().filter((name) => name === 'Immediate').length >= waiting);
  waiting -= 1;
}
