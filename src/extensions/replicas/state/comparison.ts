/** Compares a tree with a store's value. Each update does so, and twins and images spare it the unchanged nodes. */
import { primitives } from '../../../base/crypto/index.ts';
import { isShared, kindOf, membersOf } from '../layer/values.ts';
import { Image, membersIn, NO_IMAGE, type Columns } from './image.ts';
import type { TreeNode } from './tree-node.ts';

/** An image has at least this many items, and fewer than twice as many. A change renews one (our choice). */
export const IMAGE_ITEMS = 32;

/**
 * Compares in depth and in order. An equal value is known by identity for this moment, and a frozen one for good.
 * @param isImmutable treats every value as frozen
 */
export function isSame(node: TreeNode, value: unknown, isImmutable = false): boolean {
  const { kind, kids } = node;
  if (kind === 'scalar') return Object.is(node.value, value) || isEqualScalar(node, value);
  if (node.twin === value && value !== undefined && (node.twinAt === 0 || node.twinAt === node.moment.now)) return true;
  if (kind !== kindOf(value)) return false;
  if (kind === 'bytes') return primitives().isSame(node.value as Uint8Array, value as Uint8Array);
  if (kids === undefined) return Object.is(Number(node.value), Number(value));
  if (!hasSameKids(node, kids, value, isImmutable)) return false;
  const isFixed = isImmutable || (Object.isFrozen(value) && kids.every((kid) => !kid.kids || kid.twinAt === 0));
  if (node.twin !== value) node.image?.discard();
  node.twin = value;
  node.twinAt = isFixed ? 0 : node.moment.now;
  return true;
}

/** Takes over an equal string, so that the next comparison need not read it. */
function isEqualScalar(node: TreeNode, value: unknown): boolean {
  if (node.value !== value) return false;
  if (typeof value === 'string') node.value = value;
  return true;
}

function hasSameKids(node: TreeNode, kids: readonly TreeNode[], value: unknown, isImmutable: boolean): boolean {
  if (node.kind !== 'object' || kids.length >= IMAGE_ITEMS) {
    const columns = columnsOf(value);
    return columns.items.length === kids.length && sameHeadOf(node, columns, isImmutable) === kids.length;
  }
  let at = 0;
  for (const key in value as object) {
    const field = (value as Record<string, unknown>)[key];
    if (!isShared(field)) continue;
    const kid = kids[at++];
    if (kid?.key !== key || !isSame(kid, field, isImmutable)) return false;
  }
  return at === kids.length;
}

export function columnsOf(value: unknown): Columns {
  if (Array.isArray(value)) return { items: value };
  if (kindOf(value) !== 'object') {
    const members = membersOf(value);
    return { keys: members.map(([key]) => key), items: members.map(([, item]) => item) };
  }
  const keys: string[] = [];
  const items: unknown[] = [];
  for (const key of Object.keys(value as object)) {
    const field = (value as Record<string, unknown>)[key];
    if (!isShared(field)) continue;
    keys.push(key);
    items.push(field);
  }
  return { keys, items };
}

/** The number of members at the start of a collection that equal their nodes. It takes the images that they lack. */
export function sameHeadOf({ kids = [], moment }: TreeNode, columns: Columns, isImmutable = false): number {
  const most = Math.min(kids.length, columns.items.length);
  /** The kids from here to `at` await an image. If they are too few, they join the next one. */
  let from = 0;
  let at = 0;
  const takeUpTo = (end: number, next: number): void => {
    if (end - from >= IMAGE_ITEMS) takeImages(kids, columns, from, end);
    from = next;
  };
  for (let kid = kids[at]; kid !== undefined && at < most; kid = kids[at]) {
    const { image } = kid;
    if (image !== undefined && at + image.length <= most && image.proves(kids, at, columns, 0, moment.now)) {
      if (at === from || at - from >= IMAGE_ITEMS) takeUpTo(at, at + image.length);
      at += image.length;
      continue;
    }
    // A store that hands out new objects each time gets no images.
    const isLasting = at > from || kid.kind === 'scalar' || kid.twin === columns.items[at];
    if (!fits(kid, columns, at, isImmutable)) break;
    if (image === NO_IMAGE || !isLasting) takeUpTo(at, at + 1);
    at += 1;
  }
  takeUpTo(at, at);
  return at;
}

/** The number of members at the end of a collection that equal their nodes, up to `most`. */
export function sameTailOf({ kids = [], moment }: TreeNode, columns: Columns, most: number): number {
  const shift = columns.items.length - kids.length;
  let count = 0;
  for (let kid = kids.at(-1); kid !== undefined && count < most; kid = kids.at(-1 - count)) {
    const end = kids.length - count;
    const { length = Infinity } = kid.image ?? {};
    if (count + length <= most && kid.image?.proves(kids, end - length, columns, shift, moment.now)) count += length;
    else if (fits(kid, columns, end - 1 + shift, false)) count += 1;
    else break;
  }
  return count;
}

/** The node or something below it has changed. */
export function forgetTwins(node: TreeNode): void {
  for (let at: TreeNode | undefined = node; at !== undefined; at = at.parent) {
    at.twin = undefined;
    at.image?.discard();
    at.image = undefined;
  }
}

function fits(kid: TreeNode, { keys, items }: Columns, at: number, isImmutable: boolean): boolean {
  return (keys === undefined || kid.key === keys[at]) && isSame(kid, items[at], isImmutable);
}

/** The kids from `start` to `end` equal their members at this moment. */
function takeImages(kids: readonly TreeNode[], { keys, items }: Columns, start: number, end: number): void {
  for (let from = start; from < end;) {
    const to = end - from < 2 * IMAGE_ITEMS ? end : from + IMAGE_ITEMS;
    const nodes = kids.slice(from, to);
    const part = { ...(keys && { keys: keys.slice(from, to) }), items: items.slice(from, to) };
    const isFixed = (at: number): boolean => nodes[at]?.kids !== undefined && nodes[at].twinAt === 0;
    const members = membersIn(part.items.filter((_, at) => !isFixed(at)));
    const image = members === undefined ? NO_IMAGE : new Image(nodes, part, members, nodes[0]?.moment.now ?? 0);
    for (const node of nodes) {
      node.image?.discard();
      node.image = image;
    }
    from = to;
  }
}
