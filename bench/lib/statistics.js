/** Medians and quantiles. */

/**
 * @param {readonly number[]} values
 * @returns {number} NaN if there are no values
 */
export function median(values) {
  return quantile(
    [...values].sort((a, b) => a - b),
    0.5,
  );
}

/**
 * @param {ArrayLike<number>} sorted
 * @param {number} share 0.99 for the 99th percentile
 * @returns {number} interpolated between neighbours, or NaN if there are no values
 */
export function quantile(sorted, share) {
  const at = (sorted.length - 1) * share;
  const below = sorted[Math.floor(at)] ?? NaN;
  const above = sorted[Math.ceil(at)] ?? NaN;
  return below + (above - below) * (at - Math.floor(at));
}

/** The median and the range, as text. @param {readonly number[]} values */
export function spread(values, digits = 0) {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)];
  return `${middle.toFixed(digits)} (${least.toFixed(digits)} to ${most.toFixed(digits)})`;
}
