/** Finds what a change removed or overwrote, who had written it, and the inverse that restores it alone. */
import type { PeerId } from '../../../base/ids.ts';
import type { GoneValue } from '../layer/state-history.ts';
import { encode, isKey } from '../layer/values.ts';
import { isTitle, shortened, titleOf } from './changed-item.ts';
import { placeOf, save, type Inverse, type Place, type Saved } from './inverse.ts';
import { idOfNode, isAlive, lineOf, Rank, valueOf, type TreeNode } from './tree-node.ts';
import type { Step, Tree, Write } from './tree.ts';

/** By address: who created a branch, or wrote a string and typed in it. It has at most the tree's addresses. */
export type Writers = Map<string, readonly PeerId[]>;

export interface Loss {
  readonly gone: GoneValue;
  /** False for a blank string, whose inverse only links two others. */
  readonly isListed: boolean;
  /** Call it before the tree's next change. */
  readonly inverse: () => Inverse;
}

/** A subtree as it was before a step. */
interface Former {
  readonly saved: Saved;
  readonly place: Place;
  readonly isInList: boolean;
}

/** Follows the steps of one change. */
export class LossTracker {
  readonly #tree: Tree;
  readonly #writers: Writers;
  readonly #formers = new Map<string, Former>();
  readonly #created = new Set<TreeNode>();
  readonly #typedIn = new Set<string>();
  readonly #losses = new Map<string, Loss>();

  constructor(tree: Tree, writers: Writers) {
    this.#tree = tree;
    this.#writers = writers;
  }

  hasCreated(address: string): boolean {
    const node = this.#tree.nodes.get(address);
    return node !== undefined && this.#created.has(node);
  }

  before(step: Step): void {
    if (!['put', 'set', 'remove'].includes(step[0])) return;
    const old = this.#tree.nodes.get(this.#tree.targetOf(step));
    if (old?.parent === undefined || !isAlive(old) || this.#formers.has(old.address)) return;
    if (old.kids === undefined && typeof old.value !== 'string') return;
    if (lineOf(old).some((node) => this.#created.has(node))) return;
    this.#formers.set(old.address, { saved: save(old), place: placeOf(old), isInList: old.parent.kind === 'list' });
  }

  after([verb]: Step, writes: readonly Write[]): void {
    for (const { node } of writes)
      if (verb === 'type') this.#typedIn.add(node.address);
      else if ((verb === 'put' || verb === 'set') && node.rank !== Rank.default) this.#created.add(node);
  }

  /** Ends a valid change, and records its author as a writer. */
  end(by: PeerId | undefined): Loss[] {
    for (const former of this.#formers.values()) this.#compare(former);
    const own = by === undefined ? [] : [by];
    for (const node of this.#created) this.#record(node, own);
    for (const address of this.#typedIn)
      this.#writers.set(address, [...new Set([...(this.#writers.get(address) ?? []), ...own])]);
    return [...this.#losses.values()];
  }

  #record({ address, kids, value }: TreeNode, own: readonly PeerId[]): void {
    if (kids !== undefined || typeof value === 'string') this.#writers.set(address, own);
    else this.#writers.delete(address);
    for (const kid of kids ?? []) this.#record(kid, own);
  }

  /** @param around the outermost subtree that the change took away with this one */
  #compare(former: Former, around?: Former): void {
    const { saved, isInList } = former;
    const now = this.#alive(saved.address);
    const stays = now?.kind === saved.kind && (saved.kids ? idOfNode(now) === idIn(saved) : now.value === saved.value);
    const top = stays ? undefined : (around ?? former);
    if (top !== undefined && (typeof saved.value === 'string' || isItem(saved, isInList)))
      return this.#note(saved, now, top);
    const kids = saved.kids ?? [];
    for (const [at, kid] of kids.entries()) {
      const place: Place = [saved.address, kids[at - 1]?.address ?? 'start', kids[at + 1]?.address ?? 'end'];
      this.#compare({ saved: kid, place, isInList: saved.kind === 'list' }, top);
    }
  }

  #note(saved: Saved, now: TreeNode | undefined, top: Former): void {
    const { address } = saved;
    if (this.#losses.has(address)) return;
    const parts = partsOf(saved);
    const strings = parts.filter(({ key, value }) => key !== 'id' && isTitle(value));
    const text = titleOf(saved) ?? strings[0]?.value;
    const gone: GoneValue = {
      address,
      action: now === undefined ? 'removed' : 'overwritten',
      ...(isTitle(text) && { text: shortened(text) }),
      ...(typeof now?.value === 'string' && { replacement: shortened(now.value) }),
      writers: [...new Set(parts.flatMap((part) => this.#writers.get(part.address) ?? []))],
      count: 1 + parts.flatMap(({ kind, kids }) => (kind === 'list' ? (kids ?? []) : [])).filter(isObject).length,
    };
    const isListed = saved.kids !== undefined || gone.text !== undefined;
    this.#losses.set(address, { gone, isListed, inverse: () => this.#inverseOf(top, address) });
  }

  #inverseOf({ saved: whole, place }: Former, target: string): Inverse {
    const { address } = whole;
    const saved = withOnly(whole, target);
    const now = this.#alive(address);
    if (now === undefined) return { verb: 'put', address, place, saved };
    return { verb: 'set', address, left: encode(valueOf(now)), saved };
  }

  #alive(address: string): TreeNode | undefined {
    const node = this.#tree.nodes.get(address);
    return isAlive(node) ? node : undefined;
  }
}

/** A branch in a list, or an object with a plain field. Any other branch only holds items. */
function isItem(saved: Saved, isInList: boolean): boolean {
  return saved.kids !== undefined && (isInList || (isObject(saved) && saved.kids.some(({ kids }) => !kids)));
}

function isObject({ kind }: Saved): boolean {
  return kind === 'object';
}

function idIn(saved: Saved): unknown {
  const id = isObject(saved) ? saved.kids?.find(({ key }) => key === 'id')?.value : undefined;
  return isKey(id) ? id : undefined;
}

function partsOf(saved: Saved): Saved[] {
  return [saved, ...(saved.kids ?? []).flatMap(partsOf)];
}

/** A holder with one of its items. An object keeps its other lists, empty, since the app may expect them. */
function withOnly(saved: Saved, address: string): Saved {
  if (saved.address === address || saved.kids === undefined) return saved;
  const stays = (kid: Saved): boolean =>
    (isObject(saved) && !isItem(kid, false)) || partsOf(kid).some((part) => part.address === address);
  return { ...saved, kids: saved.kids.filter(stays).map((kid) => withOnly(kid, address)) };
}
