/**
 * The longer timers of all topics. Those that are due at about the same time fire together, so that a node with many
 * topics wakes up rarely, and its messages share frames. Shell.
 */
import { monotonicClock } from '../../../base/clock.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';

/** How late a timer may be, in ms, and how long it is at least (our choice: topics shuffle once a minute). */
const BUCKET_MS = 10_000;

interface TimerBucket {
  readonly runs: Set<() => void>;
  readonly cancel: () => void;
}

export class SharedTimers implements Pick<Clock, 'after'> {
  readonly #clock: Clock;
  readonly #now: () => number;
  /** Nodes that started together must not wake up together. */
  readonly #phaseMs: number;
  /** By number. */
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
