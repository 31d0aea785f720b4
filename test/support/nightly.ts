/**
 * Divides a long table between the step `nightly` of `.ci/run`, whose `ROWS` is `further`, and the other steps, whose
 * `ROWS` is `first`. Any other run has all rows. Both run the files that import this one.
 */

/** Whether this run has the further rows, and so the tests that need many of them. */
export const hasFurtherRows = (): boolean => process.env['ROWS'] !== 'first';

/** @returns the first `kept` rows, or the further ones, or all: those of this run */
export function firstOrFurther<Row>(rows: readonly Row[], kept: number = 1): readonly Row[] {
  if (!hasFurtherRows()) return rows.slice(0, kept);
  // Jest refuses an empty table, and `SEED` can shorten one to its first rows.
  return process.env['ROWS'] === 'further' && rows.length > kept ? rows.slice(kept) : rows;
}
