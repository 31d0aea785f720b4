/**
 * Time for real nodes: it jumps to the next event as soon as everybody has done their work. Shell. Nodes only meet
 * through events that were planned before, so the order in which they work at one moment does not matter.
 */
import type { Clock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import { Heap } from '../heap.ts';

/** The first of January 2026. */
const START_MS = 1_767_225_600_000;
/** How long {@link VirtualTime.until} waits (our choice: the longest wait before a node dials a friend again). */
const UNTIL_TIMEOUT_MS = 600_000;

interface ScheduledEvent {
  readonly atMs: number;
  /** Whose event this is. */
  readonly owner: number;
  run: (() => void) | undefined;
}

export class VirtualTime {
  readonly #queue = new Heap<ScheduledEvent>();
  /** What was planned at this moment. */
  #new: ScheduledEvent[] = [];
  #nowMs = 0;
  readonly #idle: () => Promise<void>;

  /** @param untilIdle resolves once the nodes have nothing more to do at this moment */
  constructor(untilIdle: () => Promise<void> = idle) {
    this.#idle = untilIdle;
  }

  /** Since the start. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Plans an event. @returns cancels it */
  after(delayMs: number, owner: number, run: () => void): () => void {
    const event: ScheduledEvent = { atMs: this.#nowMs + Math.max(0, Math.ceil(delayMs)), owner, run };
    this.#new.push(event);
    return () => (event.run = undefined);
  }

  clockOf(owner: number): Clock {
    return { now: () => START_MS + this.#nowMs, after: (delayMs, run) => this.after(delayMs, owner, run) };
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
    throw new HearsayError('HEARSAY_TIMEOUT', {
      field: 'until',
      message: 'The promise did not settle within ten simulated minutes. Is somebody away that it waits for?',
    });
  }

  /** Goes to the next moment at which something happens. @returns whether there is one by `untilMs` */
  #advance(untilMs: number): boolean {
    // Those of one person are in order already.
    for (const event of this.#new.sort((a, b) => a.owner - b.owner)) this.#queue.push(event.atMs, event);
    this.#new = [];
    let hasRun = false;
    // A moment whose events were all cancelled needs no wait for the nodes.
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

/** Simulations that wait for a turn now. */
let waiting = 0;

/**
 * Nodes work in turns of the event loop, and in promises that settle before the next turn. So they are done when the
 * only turns due are ours.
 */
async function idle(): Promise<void> {
  waiting += 1;
  do await new Promise<void>((resolve) => void setImmediate(resolve));
  while (process.getActiveResourcesInfo().filter((name) => name === 'Immediate').length >= waiting);
  waiting -= 1;
}
