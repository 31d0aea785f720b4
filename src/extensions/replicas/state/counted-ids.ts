/** Recognises the ids that two people may each have taken from their own counter. */
import { idOf, kindOf, membersOf, type Key } from '../layer/values.ts';
import { idFieldOf } from './matching.ts';
import type { TreeNode } from './tree-node.ts';

/**
 * How the key of a list's item begins if its author knew where its id came from. Keys are the author's choice, so a
 * release that does not know these applies the same steps.
 */
export const IdOrigin = {
  /** The id continued the count of its list. */
  list: '^',
  /** It continued a count, and no other list had it. */
  lists: '^^',
  /** The list had such an item already, as a cart may. */
  repeat: '+',
} as const;
export type IdOrigin = (typeof IdOrigin)[keyof typeof IdOrigin];

/** A counter has given out at most this many ids for each that is left (our choice). */
export const MAX_SPARSENESS = 4;
/** A short collection may have had this many more items (our choice). */
const SPARE_ITEMS = 8;
/** Aliases lie beyond any counter, and fit into 31 bits. */
export const FIRST_ALIAS = 1e9;
const COUNTER_NAME = /next|last|max|seq|counter/i;

/** A list's item with an id that may be from a counter. */
export interface CountedItem {
  readonly node: TreeNode;
  readonly list: TreeNode;
  readonly field: Key;
  readonly id: Key;
}

/** Such as 3, '3' and 'task-3', but no time in milliseconds. */
export function isCounted(id: unknown): id is Key {
  return (typeof id === 'number' || typeof id === 'string') && /^\D*\d{1,10}$/.test(String(id));
}

/** Whether a list at any depth has an item with such an id. */
export function holdsCounted(value: unknown): boolean {
  return membersOf(value).some(([, one]) => (Array.isArray(value) && isCounted(idOf(one))) || holdsCounted(one));
}

export function countOf(id: Key): number {
  return typeof id === 'number' ? Math.abs(id) : Number(id.replace(/^\D*/, ''));
}

/** The id with another count. It has no leading zeros. */
export function withCount(id: Key, count: number): Key {
  return typeof id === 'number' ? count : id.replace(/\d+$/, String(count));
}

export function aliasFor(id: Key, seed: string): Key {
  return withCount(
    id,
    FIRST_ALIAS + [...seed].reduce((sum, char) => (sum * 131 + char.charCodeAt(0)) % FIRST_ALIAS, 0),
  );
}

/** Whether a counter of a collection of this size may have got so far, unlike 'isbn-9780140'. */
export function isWithinReach(id: Key, size: number): boolean {
  return countOf(id) <= MAX_SPARSENESS * (size + SPARE_ITEMS);
}

/** Whether a field such as `nextId`, at the top of the data or of a slice, has just given out this count. */
export function hasCounterAt(data: unknown, count: number, depth = 0): boolean {
  if (kindOf(data) !== 'object' || depth > 1) return false;
  const isCounter = (key: Key, field: unknown): boolean =>
    (field === count || field === count + 1) && COUNTER_NAME.test(String(key));
  return membersOf(data).some(([key, field]) => isCounter(key, field) || hasCounterAt(field, count, depth + 1));
}

export function hasOrigin({ key }: TreeNode, origin: IdOrigin): boolean {
  return String(key).startsWith(origin, 1);
}

export function countedItemOf(node: TreeNode | undefined): CountedItem | undefined {
  if (node?.parent?.kind !== 'list' || hasOrigin(node, IdOrigin.repeat)) return undefined;
  const field = idFieldOf(node);
  if (field === undefined || !isCounted(field.value)) return undefined;
  return { node, list: node.parent, field: field.key, id: field.value };
}

export function countedItemsIn(node: TreeNode | undefined, found: CountedItem[] = []): CountedItem[] {
  const item = countedItemOf(node);
  if (item !== undefined) found.push(item);
  for (const kid of node?.kids ?? []) if (kid.kids) countedItemsIn(kid, found);
  return found;
}
