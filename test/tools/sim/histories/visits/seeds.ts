/** The ranges of seeds of the histories of visits. See docs/internals/simulator.md. */
export const FIRST_VISIT_SEED = 100_000_000;
export const FIRST_EVERYDAY_SEED = 180_000_000;
export const FIRST_POST_SEED = 190_000_000;

export const hasVisits = (seed: number): boolean => seed >= FIRST_VISIT_SEED && seed < 2 * FIRST_VISIT_SEED;
export const isEveryday = (seed: number): boolean => seed >= FIRST_EVERYDAY_SEED && seed < FIRST_POST_SEED;
export const hasPosts = (seed: number): boolean => seed >= FIRST_POST_SEED;
