/** The ranges of seeds of the histories of visits. See docs/internals/simulator.md. */
export const FIRST_VISIT_SEED = 100_000_000;
export const FIRST_EXCEPTION_SEED = 170_000_000;
export const FIRST_EVERYDAY_SEED = 180_000_000;
export const FIRST_POST_SEED = 190_000_000;
export const FIRST_PASS_SEED = 1_000_000_000;
export const FIRST_DIRECT_SEED = 1_100_000_000;

export const hasVisits = (seed: number): boolean =>
  (seed >= FIRST_VISIT_SEED && seed < 2 * FIRST_VISIT_SEED) || seed >= FIRST_PASS_SEED;
export const hasExceptions = (seed: number): boolean => seed >= FIRST_EXCEPTION_SEED && seed < FIRST_EVERYDAY_SEED;
export const isEveryday = (seed: number): boolean => seed >= FIRST_EVERYDAY_SEED && seed < FIRST_POST_SEED;
export const hasPosts = (seed: number): boolean => seed >= FIRST_POST_SEED;
export const hasPass = (seed: number): boolean => seed >= FIRST_PASS_SEED && seed < FIRST_DIRECT_SEED;
export const isDirect = (seed: number): boolean => seed >= FIRST_DIRECT_SEED;
