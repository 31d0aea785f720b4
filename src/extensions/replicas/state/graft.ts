/**
 * Makes a tree of a migration's result. Newer changes name its addresses, so they must not depend on what late changes
 * did elsewhere, and every release must graft alike. docs/protocol/state.md has the rule.
 */
import {
  copyOf,
  idOf,
  Invalid,
  isBranch,
  isKey,
  kindOf,
  membersOf,
  need,
  type Key,
  type Member,
} from '../layer/values.ts';
import { isSame } from './comparison.ts';
import { LazyIds } from './lazy-ids.ts';
import {
  addressOf,
  hasOnlySamples,
  idOfNode,
  isGone,
  nameOf,
  newNode,
  numbering,
  pathOf,
  Rank,
  valueOf,
  type TreeNode,
} from './tree-node.ts';
import { Tree } from './tree.ts';

/** A shorter id, such as a count, may mean different items in two lists. */
const MIN_GLOBAL_ID_LENGTH = 8;
/** Unlike the diff's list of such fields, this one can never change. */
const ID_FIELDS = ['id', '_id', 'uuid', 'uid', 'guid'];

type Place = Pick<TreeNode, 'address' | 'key'>;

/** The first of two lists would get an item's edits, and a late change can make that the other one. */
export class InTwoLists extends Invalid {
  constructor(item: TreeNode) {
    super('It puts one record into two lists. Let the second list hold ids, or give the copy an id of its own.');
    this.path = pathOf(item);
  }
}

/** The id that `idOf` gives a migration: the address, in base64url. */
export function lastingIdOf({ address }: TreeNode): string {
  return address.replaceAll('+', '-').replaceAll('/', '_');
}

/**
 * @param origins the node of each object and list that the migration was given
 * @throws Invalid
 */
export function graft(old: Tree, value: unknown, origins: ReadonlyMap<unknown, TreeNode>): Tree {
  return new Graft(old, origins).run(value);
}

class Graft {
  readonly #old: Tree;
  readonly #origins: ReadonlyMap<unknown, TreeNode>;
  readonly #nodes = new Map<string, TreeNode>();
  /** These three index the old tree without its tombstones. */
  readonly #alive = new Map<string, TreeNode>();
  readonly #itemsById = new Map<unknown, TreeNode>();
  readonly #strings = new Map<string, TreeNode>();
  readonly #claimed = new Set<TreeNode>();
  /** An old item, and a new list that has found it taken. */
  readonly #copies: (readonly [item: TreeNode, list: string])[] = [];

  constructor(old: Tree, origins: ReadonlyMap<unknown, TreeNode>) {
    this.#old = old;
    this.#origins = origins;
    if (old.root !== undefined) this.#index(old.root, undefined);
  }

  run(value: unknown): Tree {
    const top = newNode('', '', 'object', Rank.default);
    this.#nodes.set('', top);
    top.kids = [this.#create(top, { address: addressOf('', 'state'), key: 'state' }, value, undefined)];
    for (const node of this.#old.nodes.values()) if (isGone(node)) this.#keepTombstone(node);
    for (const [item, list] of this.#copies)
      if (this.#nodes.get(item.address)?.parent?.address !== list) throw new InTwoLists(item);
    return new Tree(this.#nodes);
  }

  /** @param owner the id of the nearest object above that has one */
  #index(node: TreeNode, owner: Key | undefined): void {
    const id = idOfNode(node);
    this.#alive.set(node.address, node);
    if (isItem(node)) setFirst(this.#itemsById, lastingIdOf(node), node);
    const globalId = isItem(node) ? globalIdIn((node.kids ?? []).map(({ key, value }) => [key, value])) : undefined;
    if (globalId !== undefined) setFirst(this.#itemsById, globalId, node);
    if (typeof node.value === 'string')
      for (const key of stringKeys(node.value, owner)) setFirst(this.#strings, key, node);
    for (const kid of node.kids ?? []) this.#index(kid, id ?? owner);
  }

  #create(parent: TreeNode, { address, key }: Place, value: unknown, owner: Key | undefined): TreeNode {
    need(!this.#nodes.has(address), 'An address is in use.');
    const node = newNode(address, key, kindOf(value), Rank.edit, parent);
    const old = this.#alive.get(address);
    const kept = old?.kind === node.kind && (isBranch(node.kind) || isSame(old, value)) ? old : undefined;
    this.#nodes.set(address, node);
    if (kept !== undefined) Object.assign(node, { rank: kept.rank, placeRank: kept.placeRank, added: kept.added });
    node.isSample = old === undefined ? parent.isSample : hasOnlySamples(old);
    if (isBranch(node.kind)) node.kids = this.#kidsOf(node, value, idOf(value) ?? owner);
    else node.value = copyOf(value);
    const ids = (kept ?? this.#equalString(value, owner))?.ids;
    if (ids !== undefined) node.ids = new LazyIds(ids.saved);
    return node;
  }

  #kidsOf(node: TreeNode, value: unknown, owner: Key | undefined): TreeNode[] {
    const placeOf = (key: Key): Place => ({ address: addressOf(node.address, key), key });
    if (!Array.isArray(value))
      return membersOf(value).map(([key, field]) => this.#create(node, placeOf(key), field, owner));
    const items: unknown[] = Array.from(value);
    const matches = this.#match(node.address, items);
    const keyFor = numbering((key) => this.#alive.has(addressOf(node.address, key)));
    return items.map((item, at) => this.#create(node, matches[at] ?? placeOf(keyFor(nameOf(item))), item, owner));
  }

  /** The old item that each new one continues. Each test goes through the whole list before the next. */
  #match(list: string, items: readonly unknown[]): (TreeNode | undefined)[] {
    const olds = this.#alive.get(list)?.kids?.filter(isItem) ?? [];
    const oldKey = numbering();
    const newKey = numbering();
    const byName = new Map(olds.map((old) => [oldKey(nameOf(valueOf(old))), old]));
    const namesakes = items.map((item) => byName.get(newKey(nameOf(item))));
    const claim = (old: TreeNode | undefined): TreeNode | undefined => {
      if (old !== undefined && this.#claimed.has(old)) this.#copies.push([old, list]);
      return this.#claim(old);
    };
    return items
      .map((item) => claim(this.#origins.get(item)))
      .map((found, at) => found ?? claim(namesakes[at]))
      .map((found, at) => found ?? claim(this.#itemsById.get(globalIdIn(membersOf(items[at])))))
      .map((found, at) => found ?? this.#claim(olds.length === items.length ? olds[at] : undefined));
  }

  #claim(node: TreeNode | undefined): TreeNode | undefined {
    if (node === undefined || !isItem(node) || this.#claimed.has(node)) return undefined;
    this.#claimed.add(node);
    return node;
  }

  /** Typing in a renamed or moved string still merges with late typing in the old one. */
  #equalString(value: unknown, owner: Key | undefined): TreeNode | undefined {
    if (typeof value !== 'string') return undefined;
    const [inOwner, anywhere] = stringKeys(value, owner);
    return this.#strings.get(inOwner) ?? this.#strings.get(anywhere);
  }

  /** A removed default must not return with the next version's defaults. */
  #keepTombstone({ address, key, rank, parent, goneAfter, isSample }: TreeNode): void {
    const home = parent && this.#nodes.get(parent.address);
    if (home?.kids === undefined || this.#nodes.has(address)) return;
    this.#nodes.set(address, { ...newNode(address, key, 'scalar', rank, home), value: null, goneAfter, isSample });
  }
}

function globalIdIn(members: readonly Member[]): unknown {
  const ids = ID_FIELDS.map((field) => members.find(([key]) => key === field)?.[1]);
  return ids.find((id) => isKey(id) && String(id).length >= MIN_GLOBAL_ID_LENGTH);
}

function isItem({ parent }: TreeNode): boolean {
  return parent?.kind === 'list';
}

function stringKeys(text: string, owner: Key | undefined): [inOwner: string, anywhere: string] {
  return [`${JSON.stringify([owner])}${text}`, `*${text}`];
}

function setFirst<K, V>(map: Map<K, V>, key: K, value: V): void {
  if (!map.has(key)) map.set(key, value);
}
