/**
 * Fair eviction: when a bounded resource is full, the owner with the largest share loses an item, so that no owner can
 * crowd out the others. Sans-I/O.
 */

/**
 * The items of the owner whose items weigh most, in their given order. A tie goes to the owner that appears first.
 * @param weightOf by default, every item weighs 1
 */
export function ofLargestOwner<Item>(
  items: readonly Item[],
  ownerOf: (item: Item) => string,
  weightOf: (item: Item) => number = () => 1,
): readonly Item[] {
  const shares = new Map<string, { readonly items: Item[]; weight: number }>();
  for (const item of items) {
    const owner = ownerOf(item);
    const share = shares.get(owner) ?? { items: [], weight: 0 };
    shares.set(owner, share);
    share.items.push(item);
    share.weight += weightOf(item);
  }
  return maxBy([...shares.values()], ({ weight }) => weight)?.items ?? [];
}

/** The first item with the highest score, or `undefined` if there is no item. */
export function maxBy<Item>(items: readonly Item[], scoreOf: (item: Item) => number): Item | undefined {
  return items.length === 0 ? undefined : items.reduce((best, item) => (scoreOf(item) > scoreOf(best) ? item : best));
}
