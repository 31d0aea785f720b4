/** A node of the replicated tree, and how it relates to a store's values. */
import {
  build,
  copyOf,
  hash,
  idOf,
  isKey,
  kindOf,
  membersOf,
  textOf,
  type Key,
  type Kind,
  type Member,
} from '../layer/values.ts';
import type { Image } from './image.ts';
import { LazyIds } from './lazy-ids.ts';

export const Rank = { default: 0, adopted: 1, edit: 2 } as const;
export type Rank = (typeof Rank)[keyof typeof Rank];

export interface TreeNode {
  /** Derived from the first parent and the key, so it survives moves. */
  readonly address: string;
  readonly key: Key;
  readonly kind: Kind;
  parent: TreeNode | undefined;
  kids: TreeNode[] | undefined;
  value: unknown;
  rank: Rank;
  /** The rank of the change that chose its position. */
  placeRank: Rank;
  /** The sum of a counter's increments. */
  added: number;
  /** Set on a tombstone: the sibling that it stood after. */
  goneAfter: string | undefined;
  /** A default that only adopted data lacked returns when somebody writes in it. */
  mayReturn: boolean;
  /** Whether it stands for a default, although its rank is higher. It decides no step. */
  isSample: boolean;
  /** Set on a string that has had text steps. */
  ids: LazyIds | undefined;
  /** An object of the store that equals this branch. Any change below clears it. */
  twin: unknown;
  /** The moment of that comparison, or 0 if the twin is immutable. */
  twinAt: number;
  /** In a long collection: shared with its neighbours. Any change below discards it. */
  image: Image | undefined;
  /** Its tree's count of the moments, between which the app's code may have run. */
  moment: { now: number };
}

export function newNode(address: string, key: Key, kind: Kind, rank: Rank, parent?: TreeNode): TreeNode {
  return {
    address,
    key,
    kind,
    parent,
    kids: undefined,
    value: undefined,
    rank,
    placeRank: rank,
    added: 0,
    goneAfter: undefined,
    mayReturn: false,
    isSample: false,
    ids: undefined,
    twin: undefined,
    twinAt: 0,
    image: undefined,
    moment: parent?.moment ?? { now: 1 },
  };
}

/** An own edit needs each of its addresses several times in a row: for its diff, its draft and the log. */
const recentAddresses = new Map<string, Map<Key, string>>();
const MAX_RECENT_ADDRESSES = 64;
let recentCount = 0;

export function addressOf(parent: string, key: Key): string {
  const known = recentAddresses.get(parent)?.get(key);
  if (known !== undefined) return known;
  const address = hash(JSON.stringify([parent, key]));
  recentCount = (recentCount + 1) % MAX_RECENT_ADDRESSES;
  if (recentCount === 0) recentAddresses.clear();
  recentAddresses.set(parent, (recentAddresses.get(parent) ?? new Map<Key, string>()).set(key, address));
  return address;
}

export function isGone(node: TreeNode): boolean {
  return node.goneAfter !== undefined;
}

export function isAlive(node: TreeNode | undefined): boolean {
  for (let at = node; at !== undefined; at = at.parent) if (isGone(at)) return false;
  return node !== undefined;
}

/** Whether nobody has entered data in a node or below it. */
export function hasOnlySamples({ rank, isSample, added, ids, kids = [] }: TreeNode): boolean {
  return (rank === Rank.default || isSample) && added === 0 && ids === undefined && kids.every(hasOnlySamples);
}

export function isRemovedSample(node: TreeNode): boolean {
  return isGone(node) && (node.rank === Rank.default || node.isSample);
}

/** From the root down to the node. */
export function lineOf(node: TreeNode): TreeNode[] {
  const line = [];
  for (let at = node; at.parent !== undefined; at = at.parent) line.push(at);
  return line.reverse();
}

export function pathOf(node: TreeNode): string[] {
  return lineOf(node)
    .slice(1)
    .map(({ parent, key }) => segmentOf(parent!, key));
}

export function segmentOf(parent: TreeNode, key: Key): string {
  return parent.kind === 'list' ? '*' : String(key);
}

export function patternOf(text: string): string[] {
  return text === '' ? [] : text.split('.');
}

/** Whether a pattern and a path agree as far as both go. */
export function agrees(pattern: readonly string[], path: readonly string[]): boolean {
  return path.every((key, at) => at >= pattern.length || pattern[at] === '*' || pattern[at] === key);
}

/** A fresh copy. */
export function valueOf({ kind, kids, value }: TreeNode): unknown {
  if (kids === undefined) return kind === 'scalar' ? value : copyOf(value);
  const members = kids.map((kid): Member => [kid.key, valueOf(kid)]);
  return build(kind, members);
}

export function digestOf(node: TreeNode): string {
  return hash(textOf(valueOf(node)));
}

export function idsOf({ ids, value }: TreeNode): LazyIds {
  return ids ?? LazyIds.of(value as string);
}

export function idOfNode({ kind, kids }: TreeNode): Key | undefined {
  const id = kind === 'object' ? kids!.find(({ key }) => key === 'id')?.value : undefined;
  return isKey(id) ? id : undefined;
}

/** Whether a value is a version of this branch, and not something else in its place. */
export function continues(node: TreeNode, value: unknown, ignoresIds = false): boolean {
  return node.kids !== undefined && node.kind === kindOf(value) && (ignoresIds || idOfNode(node) === idOf(value));
}

/** An item of a list is known by its `id`, or else by its content. */
export function nameOf(item: unknown): string {
  const id = idOf(item);
  return id === undefined ? `=${hash(textOf(item))}` : `#${JSON.stringify(id)}`;
}

/** Makes keys of names: `0#"a"` for the first of a name, then `1#"a"`. */
export function numbering(isTaken?: (key: string) => boolean): (name: string) => string {
  const counts = new Map<string, number>();
  return (name) => {
    let count = counts.get(name) ?? 0;
    while (isTaken?.(count + name) === true) count += 1;
    counts.set(name, count + 1);
    return count + name;
  };
}

export function keyedMembers(value: unknown, isTaken?: (key: string) => boolean): Member[] {
  if (!Array.isArray(value)) return membersOf(value);
  const keyFor = numbering(isTaken);
  return value.map((item) => [keyFor(nameOf(item)), item]);
}
