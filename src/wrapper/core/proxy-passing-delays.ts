/**
 * The random delays of proxy passing, which are exponentially distributed. See test/rules.md#exponential-waits.
 * Sans-I/O.
 */
import type { Random } from '../../base/random.ts';

/**
 * After passing a rumor to a proxy, a node waits for a random time (the embargo) before it publishes the rumor itself.
 * The wait is 5 s plus a random part that averages 15 s, and 110 s at most (our choice). The maximum is below 120 s
 * because at the end the node checks which peers have sent it the rumor meanwhile, and the exchange may forget that
 * after 120 s.
 */
export const EMBARGO_MIN_MS = 5_000;
export const EMBARGO_MEAN_MS = 15_000;
export const EMBARGO_MAX_MS = 110_000;

/** Outgoing rumors wait 250 ms on average, at most 2 s (our choice: one in 3,000 would wait longer). */
export const LEAVE_MEAN_MS = 250;
export const LEAVE_MAX_MS = 2_000;

const RANDOM_RANGE = 0x1_0000_0000;

/** Draws an embargo: how long this node holds a rumor before it publishes the rumor itself, in whole ms. */
export function embargoMs(random: Random): number {
  return Math.min(EMBARGO_MAX_MS, EMBARGO_MIN_MS + exponentialMs(random, EMBARGO_MEAN_MS));
}

/** Draws the random delay by which proxy passing holds back an outgoing rumor to hide its author, in whole ms. */
export function leaveMs(random: Random): number {
  return Math.min(LEAVE_MAX_MS, exponentialMs(random, LEAVE_MEAN_MS));
}

/** With `passWaitMs`, a proxy has a twelfth to a quarter of it (our choice: 6 to 18 hours of three days). */
export function retryMs(random: Random, waitMs: number): number {
  return Math.ceil(waitMs / 12) + random.below(Math.ceil(waitMs / 6));
}

/** Inverse transform sampling of an exponential distribution. The divisor is never 0, so the result is finite. */
function exponentialMs(random: Random, meanMs: number): number {
  return Math.round(Math.log(RANDOM_RANGE / (random.below(RANDOM_RANGE) + 1)) * meanMs);
}
