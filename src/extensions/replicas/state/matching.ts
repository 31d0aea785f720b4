/** Matches the kids of a branch with the members of a store's value. These are guesses, and no part of the format. */
import { isKey, kindOf, membersOf, textOf, type Key, type Kind, type Member } from '../layer/values.ts';
import { columnsOf, isSame, sameHeadOf, sameTailOf } from './comparison.ts';
import { ID_FIELDS, identityOf } from './identity-of.ts';
import { valueOf, type TreeNode } from './tree-node.ts';

/** Bounds the search among items that are alike, which would be quadratic. */
export const MAX_RIVALS = 16;

export interface Middle {
  /** The numbers of equal members at the start and at the end. */
  readonly head: number;
  readonly tail: number;
  readonly olds: readonly TreeNode[];
  readonly members: readonly Member[];
}

export function middleOf(node: TreeNode, value: unknown): Middle {
  const { kids = [] } = node;
  const columns = columnsOf(value);
  const { keys, items } = columns;
  const head = sameHeadOf(node, columns);
  const tail = sameTailOf(node, columns, Math.min(kids.length, items.length) - head);
  const members: Member[] = [];
  for (let at = head; at < items.length - tail; at += 1) members.push([keys?.[at] ?? at - head, items[at]]);
  return { head, tail, olds: kids.slice(head, kids.length - tail), members };
}

/** Such an id is taken to be unique across lists and devices. */
export function isRandomId(id: unknown): boolean {
  return typeof id === 'string' && id.length >= 8;
}

export function identityOfNode(node: TreeNode): Key | undefined {
  return idFieldOf(node)?.value as Key | undefined;
}

/** The field that holds an object's identity. */
export function idFieldOf({ kind, kids = [] }: TreeNode): TreeNode | undefined {
  for (const name of kind === 'object' ? ID_FIELDS : []) {
    const field = kids.find(({ key, value }) => key === name && isKey(value));
    if (field !== undefined) return field;
  }
  return undefined;
}

/** Like an item's name, without the cost of a hash. */
export function labelOf(item: unknown): string {
  const id = identityOf(item);
  if (id !== undefined) return `#${JSON.stringify(id)}`;
  try {
    return textOf(item);
  } catch {
    return ''; // It matches nothing, and is refused where it is written.
  }
}

export function labelOfNode(node: TreeNode): string {
  const id = identityOfNode(node);
  return labelOf(id === undefined ? valueOf(node) : { id });
}

function equalFields({ kind, kids }: TreeNode, value: unknown): TreeNode[] {
  if (kind !== 'object' || kindOf(value) !== 'object') return [];
  return kids!.filter((kid) => !ID_FIELDS.includes(kid.key) && isSame(kid, (value as Record<Key, unknown>)[kid.key]));
}

/** The number of equal fields, beside an equal or absent id. */
export function likeness(node: TreeNode, value: unknown): number {
  return identityOfNode(node) === identityOf(value) ? equalFields(node, value).length : 0;
}

/** Whether an item without an id is this one from another list: most fields are equal, and one of them is text. */
export function isMostlySame(node: TreeNode, value: unknown): boolean {
  const equal = equalFields(node, value);
  return (
    2 * equal.length >= node.kids!.length && equal.some((kid) => typeof kid.value === 'string' && kid.value !== '')
  );
}

/** A stricter guess for items without an id: they have texts, and differ in none. */
export function hasSameTexts(node: TreeNode, value: unknown): boolean {
  const [texts, equal] = [node.kids?.filter((kid) => typeof kid.value === 'string'), equalFields(node, value)];
  return texts !== undefined && texts.length > 0 && texts.every((kid) => equal.includes(kid));
}

/** Whether this container has only got a new id, as forms give their rows. Replacing it would drop a friend's items. */
export function hasNewId(node: TreeNode, value: unknown): boolean {
  const equal = node.parent!.kind === 'list' ? equalFields(node, value) : [];
  const lists = equal.filter(({ kind }) => kind === 'list');
  if (lists.length === 0) return false;
  return (
    lists.some(({ kids }) => kids![0]?.kind === 'object') ||
    node.kids!.every((kid) => ID_FIELDS.includes(kid.key) || equal.includes(kid))
  );
}

/**
 * The id that an item such as `{ track: { id }, position }` wraps. It has no id or text of its own, and exactly one
 * field with an id.
 */
function wrappedIdOf(item: unknown): Key | undefined {
  if (kindOf(item) !== 'object' || identityOf(item) !== undefined) return undefined;
  const fields = membersOf(item).map(([, field]) => field);
  const ids = fields.flatMap((field) => identityOf(field) ?? []);
  return ids.length === 1 && fields.every((field) => typeof field !== 'string') ? ids[0] : undefined;
}

/** Ids go before likeness, or a renumbered `position` would pair each wrapper with its neighbour. */
function pairWrappers({ olds, members }: Middle, pairs: (TreeNode | undefined)[]): void {
  const ids = members.map(([, member], at) => (pairs[at] ? undefined : wrappedIdOf(member)));
  if (ids.every((id) => id === undefined)) return;
  const paired = new Set(pairs);
  const byId = new Map<Key | undefined, TreeNode[]>();
  for (const old of olds) if (!paired.has(old)) addTo(byId, wrappedIdOf(valueOf(old)), old);
  for (const [at, id] of ids.entries()) if (id !== undefined) pairs[at] = byId.get(id)?.shift();
}

/** Completes the pairs of a list: an item that no label matched may be an edited one. */
export function pairEdited(middle: Middle, pairs: (TreeNode | undefined)[], isStrict = false): void {
  const { olds, members } = middle;
  pairWrappers(middle, pairs);
  const paired = new Set(pairs);
  const left = olds.filter((old) => !paired.has(old));
  for (const [at, [, member]] of members.entries()) {
    const rivals = pairs[at] ? [] : left.slice(0, MAX_RIVALS);
    const scores = rivals.map((old) =>
      isStrict && !hasSameTexts(old, member) ? 0 : likeness(old, member) || Number(hasNewId(old, member)),
    );
    const best = scores.indexOf(Math.max(1, ...scores));
    if (best >= 0) [pairs[at]] = left.splice(best, 1);
  }
}

export function addTo<K, V>(groups: Map<K, V[]>, key: K, member: V): void {
  if (groups.has(key)) groups.get(key)!.push(member);
  else groups.set(key, [member]);
}

/** For each member, the old node of its key or label. Among several, one with equal or similar content comes first. */
export function pairsOf(kind: Kind, { olds, members }: Middle): (TreeNode | undefined)[] {
  if (olds.length === 0 || members.length === 0) return members.map(() => undefined);
  const groups = new Map<Key, TreeNode[]>();
  for (const old of olds) addTo(groups, kind === 'list' ? labelOfNode(old) : old.key, old);
  const rivals = members.map(([key, member]) => groups.get(kind === 'list' ? labelOf(member) : key) ?? []);
  const pairs = members.map((): TreeNode | undefined => undefined);
  for (const test of kind === 'list' ? [isSame, likeness, () => true] : [() => true])
    for (const [at, [, member]] of members.entries()) {
      const found = pairs[at] ? -1 : rivals[at]!.slice(0, MAX_RIVALS).findIndex((old) => test(old, member));
      if (found >= 0) [pairs[at]] = rivals[at]!.splice(found, 1);
    }
  return pairs;
}
