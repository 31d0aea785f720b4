/**
 * An id from a counter means one item. If two have it, the one that the app knew first keeps it, and the other shows an
 * alias, in this store alone: steps name addresses, so neither the log nor a friend needs to know.
 */
import { membersOf, type Key } from '../layer/values.ts';
import {
  aliasFor,
  FIRST_ALIAS,
  countedItemOf,
  countedItemsIn,
  countOf,
  hasCounterAt,
  IdOrigin,
  isCounted,
  withCount,
  type CountedItem,
} from './counted-ids.ts';
import { freeListTest, isReference, referencesIn } from './id-references.ts';
import { identityOf } from './identity-of.ts';
import { idFieldOf } from './matching.ts';
import { namesakesOf, slotAmong, slotAmongLike, slotIn, slotsOf } from './namesakes.ts';
import { isAlive, Rank, type TreeNode } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** Its tables grow only with the items that the tree has had in this run. */
export class IdAliases {
  /** The addresses of the items that share an id in the store, since a reference may mean their list. */
  namesakes: readonly (readonly string[])[] = [];
  /** By slot: the address of the item that the app knows, or knew, by that id. */
  readonly #owners = new Map<string, string>();
  readonly #aliased: Set<string>;
  readonly #save: (aliased: readonly string[]) => void;
  /** They give the log's tree its aliases. */
  #steps: readonly Step[] = [];
  /** Whether an id may have been taken twice since {@link #steps} were found. */
  #isStale = false;

  /** @param aliased the addresses of the items that showed aliases in the last run, which `save` has got */
  constructor(aliased: readonly string[] = [], save: (aliased: readonly string[]) => void = () => undefined) {
    this.#aliased = new Set(aliased);
    this.#save = save;
  }

  /** Where the app has taken the id of a new item from. `undefined` for the id of a catalogue. */
  originOf(tree: Tree, list: TreeNode, item: unknown, data: unknown): IdOrigin | undefined {
    const id = identityOf(item);
    if (!isCounted(id)) return undefined;
    const holder = this.#ownerOf(tree, slotIn(list, id));
    if (holder !== undefined && hasTextsOf(holder.node, item)) return IdOrigin.repeat;
    const count = countOf(id);
    const previous = withCount(id, count - 1);
    const fields = Object.keys(item as object);
    const isGiven = count <= 1 || this.#owners.has(slotIn(list, previous)) || hasCounterAt(data, count);
    const isTaken = isAlive(tree.nodes.get(this.#owners.get(slotAmong(fields, id)) ?? '?'));
    if (!isTaken && (isGiven || this.#owners.has(slotAmong(fields, previous)))) return IdOrigin.lists;
    return isGiven ? IdOrigin.list : undefined;
  }

  /** Gives the tree the aliases of a copy, which may be from an earlier run. */
  align(tree: Tree, copy: unknown): void {
    const ids = aliasesIn(copy);
    const items = ids.size === 0 ? [] : countedItemsIn(tree.root).filter((item) => ids.has(aliasOf(item)));
    for (const { node } of items) this.#aliased.add(node.address);
    this.#isStale ||= items.length > 0;
    applyLocally(tree, items.map(aliasStep));
  }

  /** The app knows all present items by their ids, or their aliases. */
  claimAll(tree: Tree): void {
    for (const item of countedItemsIn(tree.root))
      if (!this.#aliased.has(item.node.address)) this.#own(tree, item, true);
  }

  /** The app knows the items that it has just placed or numbered by their ids. */
  claim(tree: Tree, edit: readonly Step[]): void {
    for (const step of edit) {
      const [verb, address, key] = step;
      if (verb !== 'put' && verb !== 'set' && verb !== 'move') continue;
      const item = countedItemOf(tree.nodes.get(verb === 'put' ? tree.targetOf(step) : address));
      if (item === undefined || (verb === 'set' && key !== item.field)) continue;
      if (verb !== 'move') this.#aliased.delete(item.node.address);
      this.#own(tree, item, true);
    }
  }

  /**
   * Gives the log's tree its aliases, before the store gets it. Only a collision costs a look at the whole tree.
   * @param written the nodes that changes have written since the last call, if they are known
   */
  apply(tree: Tree, written: readonly TreeNode[] | undefined): void {
    for (const node of written ?? []) this.#note(tree, node);
    if (written === undefined || this.#isStale) this.#survey(tree);
    this.restore(tree);
  }

  /** Gives the aliases of the last {@link apply} to the same tree again. */
  restore(tree: Tree): void {
    applyLocally(tree, this.#steps);
  }

  #note(tree: Tree, node: TreeNode): void {
    const { parent = node } = node;
    const isField = node.kids === undefined && parent.kind === 'object';
    const isId = isField && isCounted(node.value) && idFieldOf(parent) === node;
    const items = isAlive(node) ? countedItemsIn(isId ? parent : node) : [];
    for (const item of items) this.#own(tree, item, false);
    const references = isReference(node) || isReference(parent) ? [node] : referencesIn(node);
    const hasCollision = this.#steps.length + this.namesakes.length > 0;
    // The removal of a branch, too, can end a collision or free a list.
    const mayMatter = items.length + references.length > 0 || (!isField && !isAlive(node));
    this.#isStale ||= hasCollision ? mayMatter : leavesOf(references).some(({ value }) => isAlias(value));
  }

  /** @param isKnown whether the app knows the item by its id, and so no other */
  #own(tree: Tree, item: CountedItem, isKnown: boolean): void {
    const { address } = item.node;
    this.#owners.set(slotAmongLike(item), address);
    for (const slot of slotsOf(item)) {
      const isTaken = (this.#owners.get(slot) ?? address) !== address && this.#ownerOf(tree, slot) !== undefined;
      this.#isStale ||= isTaken;
      if (isKnown || !isTaken) this.#owners.set(slot, address);
    }
  }

  #ownerOf(tree: Tree, slot: string): CountedItem | undefined {
    const node = tree.nodes.get(this.#owners.get(slot) ?? '?');
    const item = isAlive(node) ? countedItemOf(node) : undefined;
    return item && slotsOf(item).includes(slot) ? item : undefined;
  }

  #survey(tree: Tree): void {
    const items = countedItemsIn(tree.root);
    const references = items.length === 0 ? [] : referencesIn(tree.root);
    const isFree = freeListTest(references);
    const showsAlias = ({ node, list }: CountedItem): boolean => this.#aliased.has(node.address) && isFree(list);
    for (const item of items) if (!showsAlias(item)) this.#own(tree, item, false);
    const namesakes: string[][] = [];
    for (const [slot, all] of namesakesOf(items)) {
      const others = all.filter(({ node }) => node.address !== this.#owners.get(slot));
      for (const { node, list } of others) if (isFree(list)) this.#aliased.add(node.address);
      const plain = all.filter((item) => !showsAlias(item));
      if (plain.length > 1) namesakes.push(plain.map(({ node }) => node.address));
    }
    this.namesakes = namesakes;
    const shown = items.filter(showsAlias);
    // `max + 1` counts on from an alias.
    for (const item of shown) this.#own(tree, { ...item, id: aliasOf(item) }, true);
    if (shown.length + this.#steps.length > 0) this.#save(shown.map(({ node }) => node.address));
    this.#steps = [...resolvingSteps(references, items), ...shown.map(aliasStep)];
    this.#isStale = false;
  }
}

/** The first reference to a list may have been made while its target had an alias. */
function resolvingSteps(references: readonly TreeNode[], items: readonly CountedItem[]): Step[] {
  const leaves = leavesOf(references).filter(({ value }) => isAlias(value));
  const ids = new Map<unknown, Key>(leaves.length === 0 ? [] : items.map((item) => [aliasOf(item), item.id]));
  return leaves.flatMap(({ parent, address, key, value }): Step[] =>
    parent && ids.has(value) ? [['set', parent.address, parent.kind === 'list' ? address : key, ids.get(value)]] : [],
  );
}

function leavesOf(references: readonly TreeNode[]): TreeNode[] {
  return references.flatMap((node) => node.kids ?? node);
}

function aliasStep(item: CountedItem): Step {
  return ['set', item.node.address, item.field, aliasOf(item)];
}

function applyLocally(tree: Tree, steps: readonly Step[]): void {
  if (steps.length > 0) tree.begin(Rank.edit, Infinity);
  for (const step of steps) tree.step(step);
}

function hasTextsOf({ kids = [] }: TreeNode, item: unknown): boolean {
  return kids.every(({ key, value }) => typeof value !== 'string' || value === (item as Record<Key, unknown>)[key]);
}

function isAlias(id: unknown): boolean {
  return isCounted(id) && countOf(id) >= FIRST_ALIAS;
}

function aliasesIn(value: unknown, found = new Set<unknown>()): Set<unknown> {
  for (const [, member] of membersOf(value)) aliasesIn(member, found);
  return isAlias(identityOf(value)) ? found.add(identityOf(value)) : found;
}

/** The same in each run and tab, so that a stored copy needs no table. */
function aliasOf({ node, id }: CountedItem): Key {
  return aliasFor(id, node.address);
}
