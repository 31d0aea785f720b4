/** Fair shares of a bounded number of places, by address range. Pure. */

/**
 * The items of the address range that has the most, in their order; of several such ranges, the one that comes first.
 * When all places are taken, one of these gives way, so that no range keeps the others out.
 */
export function busiestRange<Item>(items: readonly Item[], rangeOf: (item: Item) => string): readonly Item[] {
  const ranges = new Map<string, Item[]>();
  let busiest: Item[] = [];
  for (const item of items) {
    const range = rangeOf(item);
    const alike = ranges.get(range);
    if (alike === undefined) ranges.set(range, [item]);
    else alike.push(item);
  }
  for (const alike of ranges.values()) if (alike.length > busiest.length) busiest = alike;
  return busiest;
}
