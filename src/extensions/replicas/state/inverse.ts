/**
 * Takes a change back by ordinary steps. The inverse of a step applies only where the state is still what the step
 * left, so nobody's later work is lost. None of this is part of the format.
 */
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { build, decode, encode, isBranch, type Key, type Kind } from '../layer/values.ts';
import { isSame } from './comparison.ts';
import { joinSpans, type Anchor, type Piece, type Span } from './text-ids.ts';
import { addressOf, idOfNode, isAlive, lineOf, Rank, type TreeNode } from './tree-node.ts';
import type { Step, Tree, Write } from './tree.ts';

const MAX_ALIASES = 65_536;
/** How far back a write looks for an earlier one of the same leaf. */
const MAX_LOOKBACK = 256;
/** The lists, from the root down, among which an item's first one is looked for. */
const MAX_HOMES = 256;

/** A node as it was before a step. */
export interface Saved {
  readonly address: string;
  readonly key: Key;
  readonly kind: Kind;
  readonly value: unknown;
  readonly spans: readonly Span[] | undefined;
  readonly kids: readonly Saved[] | undefined;
}

/** A parent, and the siblings before and after a node. */
export type Place = readonly [parent: string, previous: string, next: string];

/** `left` is the code of the value that the step wrote. */
export type Inverse = { readonly address: string } & (
  | { readonly verb: 'remove'; readonly left: unknown }
  | { readonly verb: 'set'; left: unknown; readonly saved: Saved }
  | { readonly verb: 'put'; readonly place: Place; readonly saved: Saved }
  | { readonly verb: 'move'; readonly place: Place; readonly left: Place }
  | { readonly verb: 'add'; amount: number }
  | { readonly verb: 'cut'; span: Span }
  | { readonly verb: 'type'; readonly piece: Piece }
);

/** Applies a step, and adds its inverses to a list, which is to be applied from its end. */
export function applyInverting(tree: Tree, step: Step, inverses: Inverse[]): void {
  const [address, written] = [tree.targetOf(step), tree.writes.length];
  const old = tree.nodes.get(address);
  const invert = inverterOf(step, address, isAlive(old) ? old : undefined);
  tree.step(step);
  if (tree.writes.length === written || address === tree.root?.address) return;
  for (const one of invert(tree.writes.at(-1)!)) inverses.push(one);
}

/** Notes what a step is about to change. */
function inverterOf([verb, , , left]: Step, address: string, old: TreeNode | undefined): (write: Write) => Inverse[] {
  if (verb === 'type') return ({ pieces }) => pieces!.map(({ span }) => ({ verb: 'cut', address, span }));
  if (verb === 'cut')
    return ({ pieces }) => pieces!.map((piece): Inverse => ({ verb: 'type', address, piece })).reverse();
  if (verb === 'add' || verb === 'zero') {
    const [count, creation] = old ? [old.value as number, []] : [0, [{ verb: 'remove', address, left: 0 } as const]];
    return ({ node }) => [...creation, { verb: 'add', address, amount: count - (node.value as number) }];
  }
  const writes = verb === 'put' || verb === 'set';
  if (old === undefined) return () => (writes ? [{ verb: 'remove', address, left }] : []);
  const place = writes ? undefined : placeOf(old);
  if (verb === 'move') return ({ node }) => [{ verb, address, place: place!, left: placeOf(node) }];
  const saved = save(old);
  return () => [place ? { verb: 'put', address, place, saved } : { verb: 'set', address, left, saved }];
}

/** Adds an inverse to a list. The writes of one leaf in a drag become one, and so do typed keys. */
export function addInverse(inverses: Inverse[], one: Inverse): void {
  for (let at = inverses.length - 1; at >= Math.max(0, inverses.length - MAX_LOOKBACK); at -= 1) {
    const last = inverses[at]!;
    if (last.verb !== 'cut' && (last.verb !== 'set' || Array.isArray(last.left) || last.saved.kids)) break;
    if (last.address !== one.address) continue;
    const span = last.verb === 'cut' && one.verb === 'cut' && joinSpans(last.span, one.span);
    if (span) return void (last.span = span);
    if (last.verb !== 'set' || one.verb !== 'set' || Array.isArray(one.left) || last.left !== one.saved.value) break;
    return void (last.left = one.left);
  }
  inverses.push(one);
}

/** Applies inverses to a tree, and collects the steps that this takes. */
export class Reversal {
  readonly steps: Step[] = [];
  /** The inverses that gave way to later work. */
  superseded = 0;
  readonly #tree: Tree;
  /** The new addresses of nodes that were put back at another one. */
  readonly #aliases: Map<string, string>;
  /** The items among them. */
  readonly #strays: (readonly [Saved, TreeNode])[] = [];

  /** @param keepsAddresses for a version below others, whose changes know no aliases */
  constructor(tree: Tree, inverses: readonly Inverse[], aliases: Map<string, string>, keepsAddresses = false) {
    this.#tree = tree;
    this.#aliases = aliases;
    tree.begin(Rank.edit, Infinity);
    for (const one of inverses.toReversed()) if (!this.#apply(one)) this.superseded += 1;
    if (keepsAddresses && this.#strays.length > 0) this.#restoreAddresses();
  }

  /** An address derives from the item's first list, so the item is put there again, and then moved. */
  #restoreAddresses(): void {
    const lists = [...this.#tree.nodes.values()].filter(({ kind }) => kind === 'list');
    const homes = lists.sort((a, b) => lineOf(a).length - lineOf(b).length).slice(0, MAX_HOMES);
    for (const [saved, stray] of this.#strays) {
      const { parent } = stray;
      if (parent === undefined || !isAlive(stray) || isAlive(this.#tree.nodes.get(saved.address))) continue;
      const home = [parent, ...homes].find(({ address }) => addressOf(address, saved.key) === saved.address);
      if (home === undefined || !isSame(stray, valueOfSaved(saved))) continue;
      if (!this.#emit('put', home.address, saved.key, codeOf(saved), 'end')) continue;
      this.#emit('move', saved.address, parent.address, stray.address);
      this.#emit('remove', stray.address);
      this.#revive(saved, this.#tree.nodes.get(saved.address));
    }
  }

  #apply(one: Inverse): boolean {
    if (one.verb === 'put') return this.#putBack(one.saved, this.#find(one.place[0]), one.place[1]);
    const node = this.#find(one.address);
    if (node === undefined) return one.verb === 'remove';
    const [{ address }, parent] = [node, node.parent!];
    const slot = parent.kind === 'list' ? address : node.key;
    switch (one.verb) {
      case 'cut':
        return this.#emit('cut', address, ...one.span);
      case 'type':
        return this.#emit('type', address, one.piece.span[0], one.piece.span[1], one.piece.text, one.piece.after);
      case 'add':
        return one.amount === 0 || this.#emit('add', parent.address, slot, one.amount, 'end');
      case 'move':
        return this.#isAt(node, one.left) && this.#moveBack(node, one.place);
      case 'remove':
        return isSame(node, decode(one.left)) && this.#emit('remove', address);
      case 'set':
        if (!isSame(node, decode(one.left))) return this.#fill(node, one.saved);
        this.#emit('set', parent.address, slot, codeOf(one.saved));
        return this.#revive(one.saved, this.#tree.nodes.get(address));
    }
  }

  /** Whether nobody has moved a node since. Siblings may have come and gone. */
  #isAt(node: TreeNode, [parent, previous, next]: Place): boolean {
    const kids = node.parent!.kids!;
    const [low, at, high] = [this.#find(previous), node, this.#find(next)].map((one) => kids.lastIndexOf(one!));
    return node.parent === this.#find(parent) && low! < at! && (high === -1 || at! < high!);
  }

  #moveBack(node: TreeNode, [parent, previous]: Place): boolean {
    return this.#emit('move', node.address, this.#resolve(parent), this.#resolve(previous));
  }

  /** Keeps the node's key, so that two people who restore it get one. */
  #putBack(saved: Saved, parent: TreeNode | undefined, after: string): boolean {
    if (parent?.kids === undefined) return false;
    let { key } = saved;
    // Only a key that was made of an item's content can be another item's.
    const isShared = parent.kind === 'list' && /^\d+=/.test(String(key));
    const successor = this.#find(saved.address) ?? (isShared ? undefined : this.#tree.child(parent, key));
    if (isAlive(successor)) return this.#fill(successor!, saved);
    while (isAlive(this.#tree.child(parent, key))) key += '+';
    this.#emit('put', parent.address, key, codeOf(saved), this.#resolve(after));
    return this.#revive(saved, this.#tree.child(parent, key));
  }

  /** A collection that was made anew keeps its members, and gets the old ones back. */
  #fill(node: TreeNode, { kind, kids }: Saved): boolean {
    if (kids === undefined || node.kind !== kind || idOfNode(node) !== undefined) return false;
    const ids = new Set(kind === 'list' ? node.kids!.map(idOfNode) : []);
    const lacks = (kid: Saved): boolean =>
      kind !== 'list' || !ids.has((kid.kids?.find(({ key }) => key === 'id')?.value ?? NaN) as Key);
    const restored = kids.map((kid, at) => lacks(kid) && this.#putBack(kid, node, kids[at - 1]?.address ?? 'start'));
    return restored.every(Boolean);
  }

  /** Types a restored node's texts under their ids, and notes its addresses. */
  #revive(saved: Saved, node: TreeNode | undefined): boolean {
    const { address, value, spans = [], kids = [] } = saved;
    if (node === undefined) return false;
    if (address !== node.address && node.parent?.kind === 'list') this.#strays.push([saved, node]);
    if (address !== node.address) keepNewest(this.#aliases.set(address, node.address), MAX_ALIASES);
    let [at, after] = [0, 'start' as Anchor];
    for (const [name, from, length] of spans) {
      this.#emit('type', node.address, name, from, (value as string).slice(at, (at += length)), after);
      after = [name, from + length - 1];
    }
    for (const [index, kid] of kids.entries()) this.#revive(kid, node.kids?.[index]);
    return true;
  }

  #resolve(address: string): string {
    const passed = new Set<string>();
    for (let at: string | undefined = address; at !== undefined && !passed.has(at); at = this.#aliases.get(at)) {
      if (isAlive(this.#tree.nodes.get(at))) return at;
      passed.add(at);
    }
    return [...passed].at(-1)!;
  }

  #find(address: string): TreeNode | undefined {
    const node = this.#tree.nodes.get(this.#resolve(address));
    return isAlive(node) ? node : undefined;
  }

  /** @returns whether the step found its target */
  #emit(...step: Step): boolean {
    const written = this.#tree.writes.length;
    this.#tree.step(step);
    if (this.#tree.writes.length > written) this.steps.push(step);
    return this.#tree.writes.length > written || step[0] === 'cut' || step[0] === 'type';
  }
}

export function placeOf(node: TreeNode): Place {
  const { address, kids } = node.parent!;
  const at = kids!.lastIndexOf(node);
  return [address, kids![at - 1]?.address ?? 'start', kids![at + 1]?.address ?? 'end'];
}

export function save({ address, key, kind, value, ids, kids }: TreeNode): Saved {
  return { address, key, kind, value, spans: ids?.open().spansOf(0, Infinity), kids: kids?.map(save) };
}

function valueOfSaved({ kind, value, kids }: Saved): unknown {
  const members = kids?.map((kid) => [kid.key, valueOfSaved(kid)] as const);
  return members === undefined ? value : build(kind, members);
}

/** A string that has had text steps is put empty, and typed again. */
function codeOf({ kind, value, spans, kids }: Saved): unknown {
  if (!isBranch(kind)) return spans ? '' : encode(value);
  return [kind, ...kids!.flatMap((kid) => (kind === 'list' ? [codeOf(kid)] : [kid.key, codeOf(kid)]))];
}
