/**
 * Random waits for passing. Pure. See test/rules.md#exponential-waits.
 */
import type { Random } from '../../base/random.ts';

/**
 * The embargo: 5 s, plus 15 s on average, at most 110 s (our choice: it has to end before the exchange forgets who told
 * us of the rumor).
 */
export const EMBARGO_MIN_MS = 5_000;
export const EMBARGO_MEAN_MS = 15_000;
export const EMBARGO_MAX_MS = 110_000;

/** Outgoing rumors wait 250 ms on average, at most 2 s (our choice: one in 3,000 would wait longer). */
export const LEAVE_MEAN_MS = 250;
export const LEAVE_MAX_MS = 2_000;

const RANDOM_RANGE = 0x1_0000_0000;

/** How long we hold a rumor before we publish it ourselves, in whole ms. */
export function embargoMs(random: Random): number {
  return Math.min(EMBARGO_MAX_MS, EMBARGO_MIN_MS + exponentialMs(random, EMBARGO_MEAN_MS));
}

/** How long an outgoing rumor waits, in whole ms. */
export function leaveMs(random: Random): number {
  return Math.min(LEAVE_MAX_MS, exponentialMs(random, LEAVE_MEAN_MS));
}

/** By inversion. The divisor is never 0, so the result is finite. */
function exponentialMs(random: Random, meanMs: number): number {
  return Math.round(Math.log(RANDOM_RANGE / (random.below(RANDOM_RANGE) + 1)) * meanMs);
}
