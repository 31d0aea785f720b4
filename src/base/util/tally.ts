/** Counts what others can cause by the thousand, so that it does not fill logs. Pure. */
import { keepNewest } from './keep-newest.ts';

/** Keys that are counted, the newest (our choice: more than a node has links, with a few reasons each). */
const MAX_KEYS = 1_000;

export class Tally {
  readonly #counts = new Map<string, number>();

  /** @returns how often it has happened */
  add(key: string, more = 1): number {
    const count = (this.#counts.get(key) ?? 0) + more;
    this.#counts.delete(key);
    this.#counts.set(key, count);
    keepNewest(this.#counts, MAX_KEYS);
    return count;
  }
}

/** Whether to report it this time: the 1st, 2nd, 4th, 8th … */
export function shouldReport(count: number): boolean {
  return Number.isInteger(Math.log2(count));
}
