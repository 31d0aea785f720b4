/**
 * A replicated tree with moves, after Kleppmann et al. (2021): steps apply in one total order, and can be undone.
 * Every release must apply them alike. docs/protocol/state.md specifies them.
 */
import { partitionPoint } from '../../../base/util/partition-point.ts';
import { checkMember, decode, idOf, isBranch, kindOf, MAX_VALUE_DEPTH, need, type Key } from '../layer/values.ts';
import { forgetTwins, isSame } from './comparison.ts';
import { OpenIds } from './lazy-ids.ts';
import { originOf, withoutPieces, withPieces, type Anchor, type Piece, type Span } from './text-ids.ts';
import {
  addressOf,
  continues,
  digestOf,
  idOfNode,
  idsOf,
  isAlive,
  isGone,
  isRemovedSample,
  keyedMembers,
  lineOf,
  newNode,
  pathOf,
  Rank,
  valueOf,
  type TreeNode,
} from './tree-node.ts';

/** The work of one change, roughly in nodes that it visits (our choice: a few seconds). */
export const MAX_CHANGE_WORK: number = 2 ** 20;
const MAX_NOTES = 256;
const SHIFTS_PER_UNIT = 1_024;
/** A text step copies its string, and may visit each known unit of its span. */
const COPIED_PER_UNIT = 16_384;
const SPANNED_PER_UNIT = 16;
const VERBS: readonly unknown[] = ['put', 'set', 'add', 'zero', 'move', 'remove', 'type', 'cut'];
export const TOO_MUCH_WORK = 'The change takes too much work. Make it in smaller parts.';
const TOO_DEEP = `The state nests deeper than ${MAX_VALUE_DEPTH} levels.`;

/** These may follow the arguments of a creation. They decide which notes it gets, and never what it does. */
export const Hint = {
  /** It writes a default. */
  sample: 'sample',
  /** Its record's key in a map is an id from a counter, so no other record is the same. */
  counted: 'counted',
  /** Likewise, but a record that began with the same texts is the same. */
  countedDefault: 'counted-default',
} as const;

export type Step = readonly [verb: string, address: string, ...rest: unknown[]];
export type Undo = () => void;

/** A step that did not take effect as its author meant it, or that destroyed what its author had not seen. */
export interface Note {
  /**
   * `sample`: as `superseded`, but by a sample, which the author should now replace. Those with
   * `taken`: a creation with a hint of a counted id has met another record.
   */
  readonly reason:
    | 'gone'
    | 'cycle'
    | 'superseded'
    | 'sample'
    | 'taken'
    | 'taken-default'
    | 'taken-again'
    | 'duplicate-id'
    | 'text'
    | 'counter'
    | 'removed'
    | 'misplaced';
  readonly address: string;
  readonly path: string;
  readonly value: unknown;
}

/** A node that a change wrote, removed or took an item from, and the node that it replaced. */
export interface Write {
  readonly node: TreeNode;
  readonly former?: TreeNode;
  readonly lostItem?: true;
  readonly pieces?: readonly Piece[];
}

export class Tree {
  /** Tombstones included. The node with the empty address holds the root. */
  readonly nodes: Map<string, TreeNode>;
  journal: Undo[] = [];
  /** The addresses of branches that leaves have replaced, until `gapsAfter` takes them. */
  readonly flattened: string[] = [];
  /** Both are those of the current change. */
  writes: Write[] = [];
  notes: Note[] = [];
  #rank: Rank = Rank.edit;
  /** Both are of the current step. */
  #isSample = false;
  #isTaken = false;
  #workLeft = 0;
  /** The text that the current change typed into nodes that are gone. */
  #lostText = '';
  readonly #openIds = new OpenIds();
  readonly #moment = { now: 1 };

  constructor(nodes?: Map<string, TreeNode>) {
    this.nodes = nodes ?? new Map([['', { ...newNode('', '', 'object', Rank.default), kids: [] }]]);
    for (const node of this.nodes.values()) node.moment = this.#moment;
  }

  /** The app's code may have run, and changed objects in place. */
  nextMoment(): void {
    this.#moment.now += 1;
  }

  get root(): TreeNode | undefined {
    return this.nodes.get('')!.kids![0];
  }

  child(parent: TreeNode, key: Key): TreeNode | undefined {
    return this.nodes.get(addressOf(parent.address, key));
  }

  /** The address of the node that a valid step creates or changes. */
  targetOf([verb, address, key]: Step): string {
    if (['move', 'remove', 'type', 'cut'].includes(verb)) return address;
    return verb !== 'put' && this.nodes.get(address)?.kind === 'list'
      ? (key as string)
      : addressOf(address, key as Key);
  }

  undo(length = 0): void {
    while (this.journal.length > length) this.journal.pop()!();
  }

  begin(rank: Rank, maxWork: number = MAX_CHANGE_WORK): void {
    this.#rank = rank;
    this.writes = [];
    this.notes = [];
    this.#workLeft = maxWork;
    this.#lostText = '';
  }

  /** @throws Invalid, after which the caller undoes the change */
  step(step: unknown): void {
    need(Array.isArray(step) && VERBS.includes(step[0]), 'A step is unknown.', 'unknown-format');
    const [verb, address, key, code, after] = step as unknown as Step;
    const hints = step.length > 5 ? step.slice(5) : undefined;
    this.#isSample = this.#rank === Rank.adopted && hints?.includes(Hint.sample) === true;
    need(typeof address === 'string', 'An address is malformed.');
    const putsRoot = verb === 'put' && key === 'state' && Array.isArray(code) && isBranch(code[0]);
    need(address !== '' || putsRoot, 'The root cannot be replaced.');
    this.#spend(1);
    const node = this.nodes.get(address);
    if (verb === 'remove') return this.#remove(node, key);
    if (verb === 'type' || verb === 'cut') return this.#editText(node, step as unknown as Step);
    if (verb === 'move') return this.#move(node, this.nodes.get(key as string), code);
    const value = decode(code);
    if (node?.kids === undefined || !this.#reach(node)) return this.#note('gone', node, value);
    checkMember(node.kind, key, value);
    need(node.kind !== 'object' || value !== undefined, 'A field has no value.');
    this.#isTaken = hints !== undefined && this.#noteIfTaken(this.child(node, key), value, hints);
    if (verb === 'put') this.#put(node, key, value, after);
    else this.#update(verb, node, key, value, after);
  }

  #editText(node: TreeNode | undefined, step: Step): void {
    const [span, text, after] = checkTextStep(step);
    need(this.#rank === Rank.edit, 'Only an edit has text steps.');
    if (typeof node?.value !== 'string' || !this.#reach(node)) return this.#noteLostText(node, text);
    if (node.ids === undefined) this.#assign(node, { ids: idsOf(node), rank: Rank.edit });
    const [ids, value] = [this.#openIds.open(idsOf(node)), node.value];
    const known = ids.count(span);
    this.#spend(ids.size / COPIED_PER_UNIT + known / SPANNED_PER_UNIT);
    const isCut = text === undefined;
    // Somebody has replaced the whole string, so the author's positions are not in it.
    if (known === 0 && (isCut || (after !== 'start' && !ids.has(after))))
      this.#noteLostText(node, text ?? '', 'misplaced');
    const pieces = isCut ? ids.cut(span, value) : known > 0 ? ids.restore(span, text) : [ids.insert(span, text, after)];
    if (pieces.length === 0) return;
    node.value = (isCut ? withoutPieces : withPieces)(value, pieces);
    this.#changed(node, undoOfText(node, pieces, isCut ? 'cut' : known > 0 ? 'restored' : 'inserted'));
    this.writes.push({ node, pieces });
  }

  /** The change's note of a missing target or position then has all that it typed in vain. */
  #noteLostText(node: TreeNode | undefined, text: string | undefined, reason: Note['reason'] = 'gone'): void {
    if (text === undefined) return;
    this.notes = this.notes.filter((note) => note.reason !== reason);
    this.#note(reason, node, (this.#lostText += text));
  }

  #update(verb: string, parent: TreeNode, key: Key, value: unknown, after: unknown): void {
    const old = parent.kind === 'list' ? this.nodes.get(key as string) : this.child(parent, key);
    if (parent.kind === 'list' && (old?.parent !== parent || isGone(old))) return this.#note('gone', parent, value);
    if (verb === 'set') return isAlive(old) ? this.#replace(old!, value) : this.#put(parent, key, value, 'end');
    need(Number.isFinite(value) && this.#rank === Rank.edit, 'An amount is malformed.');
    if (isAlive(old)) return this.#count(old!, verb, value as number);
    this.#put(parent, key, 0, after);
    const counter = this.child(parent, key)!;
    this.#assign(counter, { rank: Rank.default });
    this.#count(counter, verb, value as number);
  }

  /** Creates a field or an item. If it exists, even in another list by now, the two are merged. */
  #put(parent: TreeNode, key: Key, value: unknown, after: unknown): void {
    const address = addressOf(parent.address, key);
    const [old, isEdit] = [this.nodes.get(address), this.#rank === Rank.edit];
    if (old === undefined || !isAlive(old)) {
      if (old !== undefined && this.#rank === Rank.adopted) this.#noteSuperseded(old, value);
      if (old !== undefined && !isEdit) return;
      const node = this.#create(parent, key, value, address, lineOf(parent).length);
      this.#attach(node, parent, after);
      return void this.writes.push({ node });
    }
    if (old.ids !== undefined && typeof value === 'string' && old.ids.origin === originOf(value)) return;
    // Its author took the counter for new, and so has not seen these increments.
    if (isEdit && old.added !== 0) this.#noteLoss('counter', old);
    if (!continues(old, value, !isEdit)) return this.#replace(old, value);
    if (isEdit && idOf(value) !== undefined) {
      this.#weigh(old);
      if (!isSame(old, value)) this.#note('duplicate-id', old, valueOf(old));
    } else this.#spend(old.kids!.length);
    for (const [kidKey, kid] of keyedMembers(value)) this.#put(old, kidKey, kid, 'end');
  }

  #replace(old: TreeNode, given: unknown): void {
    this.#weigh(old);
    // Among defaults the first stays, but a branch beats a leaf: version 2 may have `[]` where version 1 has `null`.
    if (this.#rank === Rank.default && !(isUntouched(old) && !old.kids && isBranch(kindOf(given)))) return;
    if (this.#rank === Rank.adopted && !(old.kids ? isUntouched(old) : old.rank === Rank.default))
      return this.#giveWay(old, given);
    need(old !== this.root, 'The root cannot be replaced.');
    if (old.ids !== undefined && typeof given === 'string' && given !== old.value) this.#noteLoss('text', old);
    const value = this.#rank === Rank.adopted && typeof given === 'number' ? given + old.added : given;
    const parent = old.parent!;
    const at = this.#detach(old);
    const node = this.#create(parent, old.key, value, old.address, lineOf(parent).length);
    this.#insert(node, parent, at);
    this.writes.push({ node, former: old });
  }

  #giveWay(old: TreeNode, given: unknown): void {
    const isStart = typeof old.value === 'number' && (given === 0 ? !old.isSample : given === old.value - old.added);
    if (!isStart && !isSame(old, given)) this.#noteSuperseded(old, given);
  }

  #noteIfTaken(old: TreeNode | undefined, value: unknown, hints: readonly unknown[]): boolean {
    const reason = hints.includes(Hint.counted) ? 'taken' : hints.includes(Hint.countedDefault) && 'taken-default';
    if (!reason || old === undefined || old.rank === Rank.default || idOf(value) === undefined) return false;
    // An edit may put a record where it has seen a tombstone.
    if (this.#rank !== Rank.adopted && !isAlive(old)) return false;
    if (reason === 'taken-default' && isAlive(old) && isSame(old, value)) return false;
    // Without a bound other than the change's size, since a record without its note would be lost.
    this.notes.push(noteOf(this.#rank === Rank.adopted ? reason : 'taken-again', old, value));
    return true;
  }

  #noteSuperseded(old: TreeNode, given: unknown): void {
    if (this.#isTaken) return;
    const isBySample = isGone(old) ? isRemovedSample(old) : old.isSample && isAlive(old);
    this.#noteLoss(isBySample && !this.#isSample ? 'sample' : 'superseded', old, given);
  }

  #count(node: TreeNode, verb: string, amount: number): void {
    const now = node.value as number;
    if (!Number.isFinite(now)) return this.#note('gone', node, amount);
    const value = verb === 'add' ? now + amount : (amount > 0 ? Math.max : Math.min)(0, now - amount);
    const added = node.added + (value - now);
    need(Number.isFinite(added), 'A counter overflows.');
    this.#assign(node, { value, added });
    this.writes.push({ node });
  }

  #remove(node: TreeNode | undefined, seen: unknown): void {
    if (node === undefined || isGone(node)) return;
    need(node !== this.root, 'The root cannot be removed.');
    this.#weigh(node);
    if (this.#rank !== Rank.edit && !isUntouched(node)) return;
    if (typeof seen === 'string' && isAlive(node) && seen !== digestOf(node)) this.#noteLoss('removed', node);
    this.#detach(node);
    this.#assign(node, { mayReturn: this.#rank !== Rank.edit });
    this.writes.push({ node });
    if (node.rank === Rank.edit && idOfNode(node) !== undefined) this.#dropLeaves(node);
    else if (node.rank === Rank.adopted) this.#dropTexts(node);
  }

  /** Keeps a tombstone small. Its branches stay, since a concurrent move may rescue an item from them. */
  #dropLeaves(node: TreeNode): void {
    for (const kid of node.kids!) if (kid.kids === undefined) this.#register(kid.address, undefined);
    this.#assign(node, { kids: node.kids!.filter((kid) => kid.kids !== undefined) });
  }

  /** The addresses of these leaves must stay known, but no step reads their values again. */
  #dropTexts({ kids = [] }: TreeNode): void {
    for (const kid of kids) if (typeof kid.value === 'string') this.#assign(kid, { value: null, ids: undefined });
  }

  #move(node: TreeNode | undefined, parent: TreeNode | undefined, after: unknown): void {
    if (!node || isGone(node) || !parent || !this.#reach(parent)) return this.#note('gone', node);
    const source = node.parent!;
    if (source !== parent && (source.kind !== 'list' || parent.kind !== 'list')) return this.#note('gone', node);
    if (this.#rank !== Rank.edit && this.#rank <= node.placeRank) return;
    if (lineOf(parent).includes(node)) return this.#note('cycle', node);
    need(lineOf(parent).length + this.#weigh(node) <= MAX_VALUE_DEPTH, TOO_DEEP);
    this.#detach(node);
    this.#attach(node, parent, after);
    this.#assign(node, { placeRank: this.#rank });
    this.writes.push({ node: source, lostItem: true }, { node });
  }

  /** Whether one can write in a node, after bringing back those of its ancestors that may return. */
  #reach(node: TreeNode): boolean {
    const gone = lineOf(node).filter(isGone);
    if (!gone.every((one) => one.mayReturn && this.nodes.get(one.address) === one)) return false;
    for (const one of gone) {
      this.#attach(one, one.parent!, one.goneAfter);
      this.writes.push({ node: one });
    }
    return true;
  }

  #create(parent: TreeNode, key: Key, value: unknown, address: string, depth: number): TreeNode {
    need(depth <= MAX_VALUE_DEPTH, TOO_DEEP);
    this.#spend(1);
    const [node, before] = [newNode(address, key, kindOf(value), this.#rank, parent), this.nodes.get(address)];
    need(!isAlive(before), 'An address is in use.');
    if (before !== undefined && !isGone(before)) this.#detach(before); // It lay in a removed branch.
    node.isSample = this.#isSample;
    this.#register(address, node);
    const isTaken = (kidKey: string): boolean => (this.#spend(1), isAlive(this.child(node, kidKey)));
    if (before?.kids !== undefined && !isBranch(node.kind)) this.flattened.push(address);
    if (!isBranch(node.kind)) node.value = value;
    else
      node.kids = keyedMembers(value, before && isTaken).map(([kidKey, kid]) =>
        this.#create(node, kidKey, kid, addressOf(address, kidKey), depth + 1),
      );
    return node;
  }

  #attach(node: TreeNode, parent: TreeNode, given: unknown): void {
    need(typeof given === 'string', 'A position is malformed.');
    const [kids, passed] = [parent.kids!, new Set<TreeNode>()];
    let [after, anchor] = [given, this.nodes.get(given)];
    for (; anchor?.goneAfter !== undefined && !passed.has(anchor); anchor = this.nodes.get(after)) {
      this.#spend(1);
      passed.add(anchor);
      after = anchor.goneAfter;
    }
    const isSibling = anchor?.parent === parent && !isGone(anchor) && anchor !== node;
    const at = after === 'start' ? 0 : isSibling ? kids.lastIndexOf(anchor!) + 1 : kids.length;
    const place = parent.kind === 'object' ? fieldPlace(kids, node.key, at) : at;
    this.#spend((kids.length - Math.min(at, place)) / SHIFTS_PER_UNIT);
    this.#insert(node, parent, place);
  }

  #insert(node: TreeNode, parent: TreeNode, at: number): void {
    const kids = parent.kids!;
    kids.splice(at, 0, node);
    this.#changed(parent, () => kids.splice(at, 1).forEach(forgetTwins));
    if (isGone(node)) this.#assign(node, { parent, goneAfter: undefined, mayReturn: false });
  }

  #detach(node: TreeNode): number {
    const kids = node.parent!.kids!;
    const at = kids.lastIndexOf(node);
    this.#spend((kids.length - at) / SHIFTS_PER_UNIT);
    kids.splice(at, 1);
    this.#changed(node.parent!, () => kids.splice(at, 0, node));
    this.#assign(node, { goneAfter: kids[at - 1]?.address ?? 'start' });
    return at;
  }

  #assign(node: TreeNode, fields: Partial<TreeNode>): void {
    const before = { ...node };
    Object.assign(node, fields);
    this.#changed(node, () => Object.assign(node, before));
  }

  #changed(node: TreeNode, undo: Undo): void {
    forgetTwins(node);
    // An undo may overwrite the node's image, or give it another parent.
    this.journal.push(() => (forgetTwins(node), undo(), forgetTwins(node)));
  }

  #register(address: string, node: TreeNode | undefined): void {
    const { nodes } = this;
    const before = nodes.get(address);
    this.journal.push(() => (before ? nodes.set(address, before) : nodes.delete(address)));
    if (node) nodes.set(address, node);
    else nodes.delete(address);
  }

  /** Pays for a subtree, and returns its height. */
  #weigh({ kids = [] }: TreeNode): number {
    this.#spend(1);
    return kids.reduce((height, kid) => Math.max(height, 1 + this.#weigh(kid)), 0);
  }

  #spend(work: number): void {
    need((this.#workLeft -= work) >= 0, TOO_MUCH_WORK, 'too-large');
  }

  /** Keeps the first note of each kind. */
  #note(reason: Note['reason'], node: TreeNode | undefined, value?: unknown): void {
    if (this.notes.every((note) => note.reason !== reason)) this.notes.push(noteOf(reason, node, value));
  }

  #noteLoss(reason: Note['reason'], node: TreeNode, lost?: unknown): void {
    if (this.notes.length < MAX_NOTES) this.notes.push(noteOf(reason, node, lost === undefined ? valueOf(node) : lost));
  }
}

function noteOf(reason: Note['reason'], node: TreeNode | undefined, value: unknown): Note {
  return { reason, value, address: node?.address ?? '', path: node ? pathOf(node).join('.') : '' };
}

function checkTextStep([verb, , name, from, content, after]: Step): [Span, text: string | undefined, after: Anchor] {
  const isNumber = (n: unknown): n is number => Number.isInteger(n) && (n as number) >= 0 && (n as number) < 2 ** 48;
  const isName = (text: unknown): text is string => typeof text === 'string' && text.length >= 1 && text.length <= 32;
  const text = verb === 'type' && typeof content === 'string' ? content : undefined;
  const length = verb === 'cut' ? content : text?.length;
  const isAnchor =
    after === 'start' || (Array.isArray(after) && after.length === 2 && isName(after[0]) && isNumber(after[1]));
  need(isName(name) && isNumber(from) && isNumber(length) && length > 0, 'A text step is malformed.');
  need(verb === 'cut' || isAnchor, 'A position is malformed.');
  return [[name, from, length], text, after as Anchor];
}

/** Keeps the pieces, and no copy of the string. */
function undoOfText(node: TreeNode, pieces: readonly Piece[], were: 'cut' | 'restored' | 'inserted'): Undo {
  return () => {
    const ids = idsOf(node).open();
    for (const { span } of pieces)
      if (were === 'inserted') ids.forget(span);
      else ids.setCut(span, were === 'restored');
    node.value = (were === 'cut' ? withPieces : withoutPieces)(node.value as string, pieces);
  };
}

function isUntouched({ rank, added, kids = [] }: TreeNode): boolean {
  return rank === Rank.default && added === 0 && kids.every(isUntouched);
}

/** JavaScript puts an object's integer keys first, in ascending order. */
function fieldPlace(kids: readonly TreeNode[], key: Key, wanted: number): number {
  const index = arrayIndexOf(key);
  const low = partitionPoint(kids, (kid) => arrayIndexOf(kid.key) < index);
  return index < Infinity ? low : Math.max(low, wanted);
}

function arrayIndexOf(key: Key): number {
  return /^(0|[1-9]\d{0,9})$/.test(key as string) && Number(key) < 2 ** 32 - 1 ? Number(key) : Infinity;
}
