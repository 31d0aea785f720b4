/**
 * Bounded counters for events that peers can cause in bulk, so that such events do not flood the diagnostic output.
 * Sans-I/O.
 */
import { keepNewest } from './fifo-eviction.ts';

/** The most counters; the least recent goes first (our choice: a few for each of a node's 256 links). */
const MAX_KEYS = 1_000;

export class BoundedCounters {
  readonly #counts = new Map<string, number>();

  /** Increments the counter of `key`. @returns the new count */
  add(key: string, more = 1): number {
    const count = (this.#counts.get(key) ?? 0) + more;
    this.#counts.delete(key);
    this.#counts.set(key, count);
    keepNewest(this.#counts, MAX_KEYS);
    return count;
  }
}

/** Exponential sampling: whether to report the occurrence with this count. True for 1, 2, 4, 8 and so on. */
export function shouldReport(count: number): boolean {
  return Number.isInteger(Math.log2(count));
}
