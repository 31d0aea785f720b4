/**
 * `ids: 'apart'`. In one run, an id from a counter means one item of its list. Any other item with that id shows an
 * alias, in this store alone: steps name addresses, so neither the log nor a friend needs to know.
 */
import { membersOf, type Key } from '../layer/values.ts';
import { isCounted } from './counted-ids.ts';
import { identityOf } from './identity-of.ts';
import { addTo, idFieldOf } from './matching.ts';
import { Rank, type TreeNode } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** Aliases lie beyond any counter, and fit into 31 bits. */
const FIRST_ALIAS = 1e9;
/** The names of fields that refer to items, as opposed to those that hold the counter. */
const REFERENCE = /^(?!next|last|max).+(Id|_id)s?$/;
const INTO_OWN_LIST = /^(parent|child)/;

/** A list's item with an id from a counter. */
interface Item {
  readonly address: string;
  readonly list: TreeNode;
  readonly field: Key;
  readonly id: Key;
}

/** Its tables grow only with the items that the tree has had in this run. */
export class IdAliases {
  /** By list and id: the address of the item that the app knows by it. It outlasts the item, as an open form does. */
  readonly #owners = new Map<string, string>();
  readonly #aliased = new Set<string>();

  /** Gives the tree the aliases of a copy, which may be from an earlier run. */
  align(tree: Tree, copy: unknown): void {
    const items = itemsIn(tree.root);
    if (items.length === 0) return;
    const ids = idsIn(copy);
    for (const item of items) if (ids.has(aliasOf(item))) this.#alias(tree, item);
  }

  /** The app knows all present items by their ids. */
  claimAll(tree: Tree): void {
    for (const item of itemsIn(tree.root)) this.#owners.set(slotOf(item), item.address);
  }

  /**
   * The app knows the items that it has just placed or numbered by their ids.
   * @returns whether another item may need an alias now
   */
  claim(tree: Tree, edit: readonly Step[]): boolean {
    let hasDisplaced = false;
    for (const step of edit) {
      const [verb, address, key] = step;
      const item = itemOf(tree.nodes.get(verb === 'put' ? tree.targetOf(step) : address));
      const isNumbered = verb === 'put' || (verb === 'set' && key === item?.field);
      if (item === undefined || !(isNumbered || verb === 'move')) continue;
      if (isNumbered) this.#aliased.delete(item.address);
      hasDisplaced ||= (this.#owners.get(slotOf(item)) ?? item.address) !== item.address;
      this.#owners.set(slotOf(item), item.address);
    }
    return hasDisplaced;
  }

  /** Gives the tree its aliases, before the store gets it. */
  apply(tree: Tree): void {
    const items = itemsIn(tree.root);
    if (items.length === 0) return;
    const references = referencesIn(tree.root);
    const isFree = freeListTest(references);
    resolveAliases(tree, references, items);
    for (const item of items) {
      const slot = slotOf(item);
      const owner = this.#owners.get(slot);
      if (owner === undefined || !tree.nodes.has(owner)) this.#owners.set(slot, item.address);
      const keepsId = this.#owners.get(slot) === item.address && !this.#aliased.has(item.address);
      if (!keepsId && isFree(item.list)) this.#alias(tree, item);
    }
  }

  #alias(tree: Tree, item: Item): void {
    this.#aliased.add(item.address);
    if (item.id !== aliasOf(item)) setLocally(tree, item.address, item.field, aliasOf(item));
  }
}

/** The addresses of the items that share an id in an older copy, which the tree is at, and that aliases would part. */
export function namesakesIn(tree: Tree): string[][] {
  const bySlot = new Map<string, string[]>();
  const isFree = freeListTest(referencesIn(tree.root));
  for (const item of itemsIn(tree.root)) if (isFree(item.list)) addTo(bySlot, slotOf(item), item.address);
  return [...bySlot.values()].filter(({ length }) => length > 1);
}

/** Nothing says which list a reference means. So a list gets aliases only if all references lead out of its items. */
function freeListTest(references: readonly TreeNode[]): (list: TreeNode) => boolean {
  const sources = new Set(references.map(({ key, parent }) => !INTO_OWN_LIST.test(String(key)) && parent?.parent));
  return (list) => sources.size === 0 || (sources.size === 1 && sources.has(list));
}

/** The first reference to a list may have been made while its target had an alias. */
function resolveAliases(tree: Tree, references: readonly TreeNode[], items: readonly Item[]): void {
  if (references.length === 0) return;
  const ids = new Map<unknown, Key>(items.map((item) => [aliasOf(item), item.id]));
  for (const { parent, address, key, value } of references.flatMap((node) => node.kids ?? node)) {
    const id = ids.get(value);
    if (id !== undefined && parent) setLocally(tree, parent.address, parent.kind === 'list' ? address : key, id);
  }
}

function setLocally(tree: Tree, parent: string, key: Key, id: Key): void {
  tree.begin(Rank.edit);
  tree.step(['set', parent, key, id]);
}

function itemOf(node: TreeNode | undefined): Item | undefined {
  // A key with `+` marks an author's deliberate second copy, as in a cart.
  if (node?.parent?.kind !== 'list' || String(node.key).startsWith('0+')) return undefined;
  const field = idFieldOf(node);
  if (field === undefined || !isCounted(field.value)) return undefined;
  return { address: node.address, list: node.parent, field: field.key, id: field.value };
}

function itemsIn(node: TreeNode | undefined, found: Item[] = []): Item[] {
  const item = itemOf(node);
  if (item !== undefined) found.push(item);
  for (const kid of node?.kids ?? []) if (kid.kids) itemsIn(kid, found);
  return found;
}

function idsIn(value: unknown, found = new Set<unknown>()): Set<unknown> {
  for (const [, member] of membersOf(value)) idsIn(member, found);
  return found.add(identityOf(value));
}

/** A single id outside all items is a selection or a counter, and ties no data together. */
function referencesIn(node: TreeNode | undefined, found: TreeNode[] = [], isInItem = false): TreeNode[] {
  if (node?.kids === undefined) return found;
  const isData = isInItem || node.kind === 'list' || idFieldOf(node) !== undefined;
  for (const kid of node.kids) {
    const isNamed = node.kind === 'object' && (isData || kid.kind === 'list') && REFERENCE.test(String(kid.key));
    if (isNamed && isCounted((kid.kids?.[0] ?? kid).value)) found.push(kid);
    else referencesIn(kid, found, isData);
  }
  return found;
}

function slotOf({ list, id }: Item): string {
  return list.address + JSON.stringify(id);
}

/** The same in each run and tab, so that a stored copy needs no table. */
function aliasOf({ address, id }: Item): Key {
  const number = FIRST_ALIAS + [...address].reduce((sum, char) => (sum * 131 + char.charCodeAt(0)) % FIRST_ALIAS, 0);
  return typeof id === 'number' ? number : id.replace(/\d+$/, String(number));
}
