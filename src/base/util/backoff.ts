/** Capped exponential backoff. Callers add their own jitter. Sans-I/O. */

/** `first`, doubled `doublings` times, and at most `max`. `doublings` is 0 for the first retry, and has no bound. */
export function backoff(first: number, doublings: number, max: number): number {
  return Math.min(max, first * 2 ** doublings);
}
