/** Capped exponential backoff. Callers add their own jitter. Sans-I/O. */

/**
 * The delay before a retry: `first`, doubled `doublings` times, and at most `max`. The unit is the caller's.
 * @param doublings 0 for the first retry; it may grow without bound
 */
export function backoff(first: number, doublings: number, max: number): number {
  return Math.min(max, first * 2 ** doublings);
}
