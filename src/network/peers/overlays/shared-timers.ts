/**
 * Timer coalescing for all topics. Long timers that are due at about the same time fire together, so that a node with
 * many topics wakes rarely, and its messages share frames. I/O adapter.
 */
import { monotonicClock, type Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';

/**
 * The width of a bucket, and so the most that a timer is late. Timers up to this long are not coalesced (our choice:
 * topics shuffle once a minute).
 */
const BUCKET_MS = 10_000;

interface TimerBucket {
  readonly runs: Set<() => void>;
  readonly cancel: () => void;
}

export class SharedTimers implements Pick<Clock, 'after'> {
  readonly #clock: Clock;
  readonly #now: () => number;
  /** A random offset of the buckets, so that nodes that started together do not wake together. */
  readonly #phaseMs: number;
  /** The pending timers, grouped by the number of the time slot in which they fire together. */
  readonly #buckets = new Map<number, TimerBucket>();

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#now = monotonicClock(clock);
    this.#phaseMs = random.below(BUCKET_MS);
  }

  after(delayMs: number, run: () => void): () => void {
    if (delayMs <= BUCKET_MS) return this.#clock.after(delayMs, run);
    const nowMs = this.#now() + this.#phaseMs;
    const number = Math.ceil((nowMs + delayMs) / BUCKET_MS);
    const step = this.#buckets.get(number) ?? this.#add(number, number * BUCKET_MS - nowMs);
    step.runs.add(run);
    return () => {
      if (!step.runs.delete(run) || step.runs.size > 0) return;
      step.cancel();
      this.#buckets.delete(number);
    };
  }

  #add(number: number, delayMs: number): TimerBucket {
    const runs = new Set<() => void>();
    const cancel = this.#clock.after(delayMs, () => {
      this.#buckets.delete(number);
      for (const run of runs) {
        runs.delete(run);
        run();
      }
    });
    const step = { runs, cancel };
    this.#buckets.set(number, step);
    return step;
  }
}
