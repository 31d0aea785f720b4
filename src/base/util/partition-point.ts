/** Binary search. Sans-I/O. */

/**
 * The index of the first item for which `isBefore` is false; `high` if there is none. All items for which it is true
 * must precede the others.
 */
export function partitionPoint<T>(
  items: ArrayLike<T>,
  isBefore: (item: T) => boolean,
  low: number = 0,
  high: number = items.length,
): number {
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}
