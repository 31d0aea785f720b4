/** Different items that have one id from a counter, as opposed to two entries for one film of a catalogue. */
import { Invalid, membersOf, type Key } from '../layer/values.ts';
import {
  countedItemsIn,
  countOf,
  FIRST_ALIAS,
  hasOrigin,
  IdOrigin,
  MAX_SPARSENESS,
  withCount,
  type CountedItem,
} from './counted-ids.ts';
import { addTo } from './matching.ts';
import { pathOf, valueOf, type TreeNode } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** An id among the items of one list. */
export function slotIn({ address }: TreeNode, id: Key): string {
  return `${address} ${normalOf(id)}`;
}

/** An id among the items of all lists that begin with the same fields. */
export function slotAmong(fields: readonly Key[], id: Key): string {
  return `${fields[0]} ${fields[1]} ${normalOf(id)}`;
}

export function slotAmongLike({ node, id }: CountedItem): string {
  return slotAmong(node.kids?.slice(0, 2).map(({ key }) => key) ?? [], id);
}

/** The places in which an item's id must be the only one. */
export function slotsOf(item: CountedItem): string[] {
  const own = slotIn(item.list, item.id);
  return hasOrigin(item.node, IdOrigin.lists) ? [own, `all ${slotAmongLike(item)}`] : [own];
}

/** By slot: the items that share it. */
export function namesakesOf(items: readonly CountedItem[]): Map<string, CountedItem[]> {
  const bySlot = new Map<string, CountedItem[]>();
  const highest = new Map<TreeNode, number>();
  for (const item of items) {
    for (const slot of slotsOf(item)) addTo(bySlot, slot, item);
    // A counter that has met an alias goes on from there.
    const count = countOf(item.id);
    if (count < FIRST_ALIAS) highest.set(item.list, Math.max(count, highest.get(item.list) ?? 0));
  }
  // Existing data, items that came together, and the items of release 0.12 have no origin in their keys.
  const continuesCount = ({ list, id }: CountedItem): boolean =>
    countOf(id) <= 1 ||
    bySlot.has(slotIn(list, withCount(id, countOf(id) - 1))) ||
    (highest.get(list) ?? Infinity) <= MAX_SPARSENESS * (list.kids?.length ?? 0);
  const areApart = (all: readonly CountedItem[]): boolean =>
    all.some(({ node }) => hasOrigin(node, IdOrigin.list)) ||
    (new Set(all.map(({ node }) => textsOf(valueOf(node)))).size > 1 && all.some(continuesCount));
  return new Map([...bySlot].filter(([, all]) => all.length > 1 && areApart(all)));
}

export function namesakesIn({ root }: Tree): string[][] {
  return Array.from(namesakesOf(countedItemsIn(root)).values(), (all) => all.map(({ node }) => node.address));
}

/**
 * An app that removes or moves an item by its id takes its namesakes, too, and nobody knows which one its user meant.
 * @param tree has had the steps
 * @param groups the addresses of the namesakes that the app has seen under one id
 * @throws Invalid
 */
export function expectUnambiguous(tree: Tree, steps: readonly Step[], groups: readonly (readonly string[])[]): void {
  if (groups.length === 0) return;
  const taken = new Set(steps.flatMap(([verb, address]) => (verb === 'remove' || verb === 'move' ? address : [])));
  const removed = steps.flatMap(([verb, address]) => (verb === 'remove' && tree.nodes.get(address)) || []);
  for (const group of groups.filter((all) => all.every((address) => taken.has(address)))) {
    const node = removed.find(({ address }) => group.includes(address));
    // Whoever clears several items of a list has not picked them by one id.
    if (node === undefined || removed.some((one) => one.parent === node.parent && !group.includes(one.address)))
      continue;
    const message = 'Two items have one id, and the edit would remove both. Make ids at random, and give one a new id.';
    throw Object.assign(new Invalid(message, 'ambiguous'), { path: pathOf(node) });
  }
}

export function textsOf(record: unknown): string {
  return JSON.stringify(membersOf(record).flatMap(([, field]) => (typeof field === 'string' ? field : [])));
}

function normalOf(id: Key): string {
  return typeof id === 'number' ? `${countOf(id)}` : `"${withCount(id, countOf(id))}`;
}
