/** The sorted items of one mark. A change copies the list, but looks only at the items that have changed. */
import { partitionPoint } from '../../base/util/partition-point.ts';
import type { Item } from '../../marks/item-types.ts';

export class ItemList {
  #items: readonly Item[] = Object.freeze([]);
  readonly #due: Set<string>;
  readonly #stale = new Set<Item>();

  constructor(addresses: Iterable<string>) {
    this.#due = new Set(addresses);
  }

  /** Whether more has changed since the last {@link read} than a new list would have to look at. */
  get isOutdated(): boolean {
    return this.#due.size > this.#items.length;
  }

  /** @param listed the address's item in the list, if it has one */
  changed(address: string, listed: Item | undefined): void {
    this.#due.add(address);
    if (listed !== undefined) this.#stale.add(listed);
  }

  /** @returns the same array until something has changed */
  read(itemAt: (address: string) => Item | undefined): readonly Item[] {
    if (this.#due.size === 0) return this.#items;
    const fresh = [...this.#due].flatMap((address) => itemAt(address) ?? []);
    const kept = this.#stale.size === 0 ? this.#items : this.#items.filter((item) => !this.#stale.has(item));
    this.#due.clear();
    this.#stale.clear();
    // V8 slices a frozen array on a slow path.
    this.#items = Object.freeze(merged([...kept], fresh.sort(byAge)));
    return this.#items;
  }
}

function byAge(a: Item, b: Item): number {
  return a.publishedAt - b.publishedAt || (a.address < b.address ? -1 : 1);
}

/** Merges two sorted lists, with a binary search for each of the few. */
function merged(many: readonly Item[], few: readonly Item[]): Item[] {
  const all: Item[] = [];
  let taken = 0;
  for (const item of few) {
    const place = placeOf(item, many);
    for (const older of many.slice(taken, place)) all.push(older);
    all.push(item);
    taken = place;
  }
  return all.concat(many.slice(taken));
}

function placeOf(item: Item, list: readonly Item[]): number {
  return partitionPoint(list, (one) => byAge(one, item) < 0);
}
