/** Finds the steps from a tree to a store's value. Only the author guesses, so any release may guess better. */
import {
  encode,
  idOf,
  Invalid,
  isKey,
  kindOf,
  membersOf,
  need,
  sizeOf,
  type Key,
  type Member,
} from '../layer/values.ts';
import type { Author } from './author.ts';
import { isSame } from './comparison.ts';
import { holdsCounted } from './counted-ids.ts';
import type { IdAliases } from './id-aliases.ts';
import { identityOf } from './identity-of.ts';
import { newItemName } from './item-keys.ts';
import {
  addTo,
  hasNewId,
  hasSameTexts,
  identityOfNode,
  isMostlySame,
  isRandomId,
  labelOf,
  labelOfNode,
  likeness,
  MAX_RIVALS,
  middleOf,
  pairEdited,
  pairsOf,
  type Middle,
} from './matching.ts';
import { isRenumbered, pairsByContent } from './renumbered.ts';
import { stayersOf } from './stayers.ts';
import {
  agrees,
  continues,
  isAlive,
  isGone,
  lineOf,
  numbering,
  pathOf,
  Rank,
  segmentOf,
  type TreeNode,
} from './tree-node.ts';
import { TOO_MUCH_WORK, type Step, type Tree } from './tree.ts';

/** The second label of each object without an id. */
const NO_ID = '?';

export interface DiffOptions {
  readonly counters?: readonly (readonly string[])[];
  readonly unique?: readonly (readonly string[])[];
  readonly atomic?: readonly (readonly string[])[];
  readonly text?: readonly (readonly string[])[];
  readonly author?: Author;
  readonly ids?: IdAliases;
  /** Absent if the steps are for no change, and only make the tree follow the store. */
  readonly maxWork?: number | undefined;
  /** The value is an older copy. An item that it lacks is a friend's, and must not pass for one that it has. */
  readonly isOlder?: boolean;
  /** Absent for adopted data, whose keys derive from their content, so that two copies merge. */
  readonly newKey?: () => string;
}

interface Plan extends Middle {
  readonly pairs: (TreeNode | undefined)[];
}

/** Brings the tree to `value`, and returns the steps that did it. @throws Invalid */
export function diff(tree: Tree, value: unknown, options: DiffOptions): Step[] {
  need(kindOf(value) === tree.root!.kind, 'The state must keep the type of `initial`.');
  tree.begin(Rank.edit, options.maxWork ?? Infinity);
  return new Diff(tree, value, options).run();
}

/** Whether steps change more than the order of an object's keys. */
export function changesData(tree: Tree, steps: readonly Step[]): boolean {
  return steps.some(([verb, , parent]) => verb !== 'move' || tree.nodes.get(parent as string)?.kind !== 'object');
}

/** The addresses of the nodes whose content the tree's latest steps have changed. */
export function changedBy(steps: readonly Step[], { writes }: Tree): ReadonlySet<string> {
  const moved = new Set(steps.flatMap(([verb, address]) => (verb === 'move' ? address : [])));
  const lines = writes.flatMap(({ node }) => lineOf(moved.has(node.address) ? node.parent! : node));
  return new Set(steps.length === 0 ? [] : lines.map(({ address }) => address));
}

/** Of steps that only followed the store, those that created a field in which `steps` now write. */
export function groundworkOf(tree: Tree, steps: readonly Step[], unshared: readonly Step[]): Step[] {
  if (unshared.length === 0) return [];
  const targets = steps.flatMap(
    ([verb, address, parent]) => tree.nodes.get(verb === 'move' ? (parent as string) : address) ?? [],
  );
  const written = new Set<unknown>(targets.flatMap(lineOf));
  return unshared.flatMap(([verb, address, key, code]): Step[] => {
    const parent = tree.nodes.get(address);
    const isField = (verb === 'put' || verb === 'set') && parent?.kind === 'object';
    return isField && written.has(tree.child(parent, key as Key)) ? [['put', address, key, code, 'end']] : [];
  });
}

/** Of steps that only followed the store, those that filled in a counter which `steps` now change. */
export function counterStartsOf(tree: Tree, steps: readonly Step[], unshared: readonly Step[]): Step[] {
  if (unshared.length === 0) return [];
  const counted = new Set(
    steps.filter(([verb]) => verb === 'add' || verb === 'zero').map((step) => tree.targetOf(step)),
  );
  return unshared
    .filter((step) => step[0] === 'add' && tree.nodes.get(step[1])?.kind !== 'list' && counted.has(tree.targetOf(step)))
    .map(([, address, key, start]) => ['put', address, key, start, 'end']);
}

class Diff {
  readonly #tree: Tree;
  readonly #data: unknown;
  readonly #options: DiffOptions;
  readonly #isAdopting: boolean;
  readonly #steps: Step[] = [];
  readonly #plans = new Map<TreeNode, Plan>();
  /** Nodes that left their branch, the list items in or among them by label, and those that found a new list. */
  readonly #freed = new Set<TreeNode>();
  readonly #leavers = new Map<string, TreeNode[]>();
  readonly #moved = new Set<TreeNode>();
  readonly #newFields = new Set<string>();
  /** The branches that this diff has put empty, so that their items get names of their own. */
  readonly #shells = new Set<TreeNode>();
  /** By the first pass, so that a change past the limit is refused before its nodes fill the memory. */
  #workLeft: number;

  constructor(tree: Tree, data: unknown, options: DiffOptions) {
    this.#tree = tree;
    this.#data = data;
    this.#options = options;
    this.#workLeft = options.maxWork ?? Infinity;
    this.#isAdopting = options.newKey === undefined;
  }

  run(): Step[] {
    this.#rewrite(this.#tree.root!, this.#data);
    // From the end, where a removal shifts nothing.
    for (const old of [...this.#freed].reverse()) if (!this.#moved.has(old)) this.#emit('remove', old.address);
    return this.#steps;
  }

  #emit(...step: Step): void {
    this.#steps.push(step);
    this.#tree.step(step);
  }

  #rewrite(node: TreeNode, value: unknown): void {
    const waiting: [TreeNode, unknown][] = [[node, value]];
    for (const [branch, next] of waiting) this.#survey(branch, next, waiting);
    this.#write(node);
  }

  /** The first pass finds what left a list, and which fields are new. Lists wait for the objects beside them. */
  #survey(node: TreeNode, value: unknown, lists: [TreeNode, unknown][]): void {
    const isFirstPass = this.#steps.length === 0 && this.#workLeft < Infinity;
    const growth = isFirstPass && Array.isArray(value) ? value.length - node.kids!.length : 0;
    need(2 * growth <= this.#workLeft, TOO_MUCH_WORK, 'too-large');
    const { members, pairs } = this.#plan(node, value);
    for (const [at, old] of pairs.entries()) {
      const next = members[at]![1];
      const isNew = !old || !this.#continues(old, next);
      if (isNew && isFirstPass && !(old && isSame(old, next))) this.#workLeft -= 1 + sizeOf(next, this.#workLeft);
      need(this.#workLeft >= 0, TOO_MUCH_WORK, 'too-large');
      if (isNew || (node.kind === 'list' && isSame(old, next))) continue;
      if (old.kind === 'list') lists.push([old, next]);
      else this.#survey(old, next, lists);
    }
  }

  #plan(node: TreeNode, value: unknown): Plan {
    const middle = middleOf(node, value);
    const mayRenumber = !this.#isAdopting && Array.isArray(value);
    let plan = { ...middle, pairs: mayRenumber ? pairsByContent(middle, value) : pairsOf(node.kind, middle) };
    if (Array.isArray(value) && this.#isGrid(node.kids!, value, plan)) plan = { ...middle, pairs: [...middle.olds] };
    if (node.kind === 'list' && !this.#isAdopting) pairEdited(middle, plan.pairs, this.#options.isOlder);
    for (const [at, [key]] of middle.members.entries())
      if (node.kind !== 'list' && !plan.pairs[at]) this.#newFields.add(String(key));
    const paired = new Set(plan.pairs);
    for (const old of middle.olds.filter((one) => !paired.has(one))) {
      this.#freed.add(old);
      this.#noteLeavers(old);
    }
    this.#plans.set(node, plan);
    return plan;
  }

  /** Whether to describe a value by its differences from a branch, and not as its replacement. */
  #continues(old: TreeNode, value: unknown): boolean {
    if (!continues(old, value, true) || isAt(this.#options.atomic, old.parent!, old.key)) return false;
    if (this.#isAdopting || identityOfNode(old) === identityOf(value) || hasNewId(old, value)) return true;
    return isRenumbered(old, value);
  }

  /** A game board or a tuple: its length stays, and its cells are known by position. */
  #isGrid(kids: readonly TreeNode[], items: readonly unknown[], { olds, members, pairs }: Plan): boolean {
    if (kids.length !== items.length || members.some(([, item]) => this.#namesNewField(item))) return false;
    // The answer would change no pair, and costs a look at each item.
    if (pairs.every((old, at) => old === olds[at])) return false;
    if (members.every(([, item]) => kindOf(item) === 'object') && kids.every(({ kind }) => kind === 'object'))
      return false;
    if (items.some((item) => typeof item !== 'string') && pairs.includes(undefined)) return true;
    return (
      new Set(kids.map(labelOfNode)).size < items.length || kids.some(({ value }) => value === null || value === '')
    );
  }

  /** As an item of `ids` does beside `entities`. */
  #namesNewField(item: unknown): boolean {
    return isKey(item) && this.#newFields.has(String(item));
  }

  #noteLeavers(node: TreeNode): void {
    if (node.parent!.kind === 'list') addTo(this.#leavers, labelOfNode(node), node);
    if (node.parent!.kind === 'list' && node.kind === 'object' && identityOfNode(node) === undefined)
      addTo(this.#leavers, NO_ID, node);
    for (const kid of node.kids ?? []) this.#noteLeavers(kid);
  }

  #isFree(node: TreeNode | undefined): boolean {
    return !!node && !isGone(node) && !this.#moved.has(node) && (this.#freed.has(node) || this.#isFree(node.parent));
  }

  #leaverFor(item: unknown): TreeNode | undefined {
    if (this.#leavers.size === 0) return undefined;
    const id = identityOf(item);
    const isUnique = isRandomId(id);
    const found = this.#findLeaver(labelOf(item), (old) => isUnique || isSame(old, item) || likeness(old, item) > 0);
    const isLike = this.#options.isOlder === true ? hasSameTexts : isMostlySame;
    return found ?? (id === undefined ? this.#findLeaver(NO_ID, (old) => isLike(old, item)) : undefined);
  }

  #findLeaver(label: string, fits: (old: TreeNode) => boolean): TreeNode | undefined {
    const rivals = this.#leavers.get(label) ?? [];
    while (rivals.length > 0 && !this.#isFree(rivals[0])) rivals.shift();
    return rivals.slice(0, MAX_RIVALS).find((old) => this.#isFree(old) && fits(old));
  }

  #holdsLeaver(value: unknown): boolean {
    return membersOf(value).some(([, one]) => (Array.isArray(value) && this.#leaverFor(one)) || this.#holdsLeaver(one));
  }

  #write(node: TreeNode): void {
    const { head, tail, olds, members, pairs } = this.#plans.get(node)!;
    const [staying, isList] = [stayersOf(olds, pairs), node.kind === 'list'];
    const appendsFrom = tail > 0 ? Infinity : pairs.findLastIndex((old) => staying.has(old)) + 1;
    const keyFor = numbering((key) => isAlive(this.#tree.child(node, key)));
    const wasEmpty = node.kids!.length === 0;
    const isAlone = pairs.indexOf(undefined) === pairs.lastIndexOf(undefined);
    let previous = node.kids![head - 1]?.address ?? 'start';
    for (const [at, [key, member]] of members.entries()) {
      const old = pairs[at] ?? (isList ? this.#leaverFor(member) : undefined);
      const after = at >= appendsFrom ? 'end' : previous;
      if (old === undefined) {
        const [code, author] = [
          encodeAt(node, key, member),
          isList && after === 'end' ? this.#options.author : undefined,
        ];
        const name = isList ? keyFor(this.#newName(node, member, isAlone, wasEmpty)) : key;
        previous = this.#insert(node, name, member, code, author?.endAfter(previous) ?? after);
        author?.appended(previous);
        continue;
      }
      if (pairs[at] === undefined) this.#moved.add(old);
      if (!staying.has(old)) this.#emit('move', old.address, node.address, after);
      this.#update(old, member);
      previous = old.address;
    }
  }

  #newName(list: TreeNode, item: unknown, isAlone: boolean, wasEmpty: boolean): string {
    const { ids, unique, newKey = () => '' } = this.#options;
    const isBrought = this.#isAdopting || this.#shells.has(list);
    const isUnique = this.#namesNewField(item) || isAt(unique, list.parent!, list.key);
    const origin = isAlone && !isUnique ? ids?.originOf(this.#tree, list, item, this.#data) : undefined;
    return newItemName(list, item, { isBrought, isAlone, wasEmpty, isUnique, origin, newKey });
  }

  #insert(parent: TreeNode, key: Key, value: unknown, code: unknown, after: string): string {
    const mayCollide = this.#mayCollide(parent, key, value);
    // A new column for an old card is put empty, too, so that the card can move in.
    const isShell = mayCollide || (this.#leavers.size > 0 && this.#holdsLeaver(value));
    const shell = [kindOf(value), ...(idOf(value) === undefined ? [] : ['id', idOf(value)])];
    if (parent.kind !== 'list' && !this.#shells.has(parent) && this.#isCounter(parent, key, value))
      this.#emit('add', parent.address, key, value, after);
    else this.#emit('put', parent.address, key, isShell ? shell : code, after);
    const node = this.#tree.child(parent, key)!;
    if (mayCollide) this.#shells.add(node);
    if (isShell) this.#rewrite(node, value);
    return node.address;
  }

  /** Whether a friend may put other items with the same ids here. Inside a value, items merge by their ids alone. */
  #mayCollide(parent: TreeNode, key: Key, value: unknown): boolean {
    const { maxWork, atomic } = this.#options;
    if (maxWork === undefined) return false;
    const isBrought = this.#isAdopting || this.#shells.has(parent);
    if (parent.kind === 'list' && (!isBrought || idOf(value) === undefined)) return false;
    return holdsCounted(value) && !isAt(atomic, parent, key);
  }

  #update(old: TreeNode, value: unknown): void {
    if (this.#plans.has(old)) return this.#write(old);
    if (isSame(old, value)) return;
    if (this.#continues(old, value)) return this.#rewrite(old, value);
    const [parent, { text, author }] = [old.parent!, this.#options];
    if (typeof old.value === 'string' && typeof value === 'string' && isAt(text, parent, old.key))
      return author!.type(old, value).forEach((step) => this.#emit(...step));
    const [slot, code] = [parent.kind === 'list' ? old.address : old.key, encodeAt(parent, old.key, value)];
    const isFirst = this.#isAdopting || (this.#options.maxWork !== undefined && isFirstCollection(old, value));
    if (isFirst && parent.kind !== 'list' && !isAt(this.#options.atomic, parent, old.key))
      this.#insert(parent, slot, value, code, 'end');
    else if (!Number.isFinite(old.value) || !this.#isCounter(parent, old.key, value))
      this.#emit('set', parent.address, slot, code);
    else if (value === 0) this.#emit('zero', parent.address, slot, old.value, 'end');
    else this.#emit('add', parent.address, slot, (value as number) - (old.value as number), 'end');
  }

  #isCounter(parent: TreeNode, key: Key, value: unknown): boolean {
    return Number.isFinite(value) && isAt(this.#options.counters, parent, key);
  }
}

/** Whether a collection of records replaces a default such as `null`, as a friend's may have done. */
function isFirstCollection({ kids, rank }: TreeNode, value: unknown): boolean {
  const isRecord = ([, member]: Member): boolean => kindOf(member) === 'object';
  return kids === undefined && rank === Rank.default && idOf(value) === undefined && membersOf(value).some(isRecord);
}

function isAt(patterns: DiffOptions['counters'], parent: TreeNode, key: Key): boolean {
  if (patterns === undefined || patterns.length === 0) return false;
  const path = parent.parent === undefined ? [] : [...pathOf(parent), segmentOf(parent, key)];
  return patterns.some((pattern) => pattern.length === path.length && agrees(pattern, path));
}

function encodeAt(parent: TreeNode, key: Key, value: unknown): unknown {
  try {
    return encode(value);
  } catch (error) {
    if (error instanceof Invalid) error.path = [...pathOf(parent), segmentOf(parent, key), ...error.path];
    throw error;
  }
}
