/**
 * Divides a long table between the step `nightly` of `.ci/run`, whose `PART` is `nightly`, and the other steps, whose
 * `PART` is `rest`. Any other run has all rows. `nightly` runs the files that import this one.
 */

/** Whether this run has the further rows, and so the tests that need many of them. */
export const hasFurtherRows = (): boolean => process.env['PART'] !== 'rest';

/** @returns the first `kept` rows, or the further ones, or all: those of this run */
export function firstOrFurther<Row>(rows: readonly Row[], kept: number = 1): readonly Row[] {
  if (!hasFurtherRows()) return rows.slice(0, kept);
  // Jest refuses an empty table, and `SEED` can shorten one to its first rows.
  return process.env['PART'] === 'nightly' && rows.length > kept ? rows.slice(kept) : rows;
}
