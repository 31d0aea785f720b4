/**
 * Undoes the local edits of a `Y.Doc` that a group refuses. The undo waits for a microtask, because an editor ignores
 * changes that happen during its own. Until then the document emits no `update`, so no provider ever sees a refused
 * edit. The undo's update then has all that was accepted in between.
 */
import type * as Y from 'yjs';
import type { Yjs } from './imported-yjs.ts';
import { addRange, addRanges, RollBack, type DeleteSet, type RolledBack } from './roll-back.ts';

export interface Refusal {
  /** What `whenSaved` rejects with. */
  readonly error: Error;
  /** Tells the app, once the edit is undone. */
  report(): void;
}

/** Judges one transaction by the items that it has inserted. */
export type EditRule = (inserted: readonly Y.Item[]) => Refusal | undefined;

/** The transactions from a refused one on, up to its undo. */
interface Held extends RolledBack {
  readonly refusals: Refusal[];
  readonly gcFilter: Y.Doc['gcFilter'];
  /** The state vector up to which the document has emitted its updates. */
  emitted?: Map<number, number>;
}

/** The transaction origin of an undo, and the key of a document's guard. Global, for a second copy of this module. */
export const UNDO: unique symbol = Symbol.for('hearsay/yjs/undo');

type Guarded = Y.Doc & { [UNDO]?: EditGuard };

export class EditGuard {
  /** Set from a refused edit until the first accepted one after its undo. */
  error: Error | undefined;
  readonly #doc: Y.Doc;
  readonly #yjs: Yjs;
  readonly #rules = new Set<EditRule>();
  /** Whether each judged transaction is refused. */
  readonly #verdicts = new WeakMap<Y.Transaction, boolean>();
  #held: Held | undefined;
  #undoing: { readonly transaction: Y.Transaction; readonly held: Held; readonly rollBack: RollBack } | undefined;

  static of(doc: Guarded): EditGuard | undefined {
    return doc[UNDO];
  }

  /** @returns the function that ends the rule */
  static add(doc: Guarded, yjs: Yjs, rule: EditRule): () => void {
    const guard = (doc[UNDO] ??= new EditGuard(doc, yjs));
    guard.#rules.add(rule);
    return () => {
      guard.settle();
      guard.#rules.delete(rule);
    };
  }

  private constructor(doc: Y.Doc, yjs: Yjs) {
    this.#doc = doc;
    this.#yjs = yjs;
    doc.on('beforeObserverCalls', () => this.#judge());
    // A `Y.UndoManager` listens here, and may be older than the guard.
    const later = doc._observers.get('afterTransaction') ?? [];
    doc._observers.set('afterTransaction', new Set([this.#observed, ...later]));
    doc.on('afterTransactionCleanup', (transaction) => this.#beforeUpdate(transaction));
  }

  /** Undoes the refused edits now. Call it before the document is encoded, or gets an update. */
  settle(): void {
    if (this.#held === undefined || this.#doc._transactionCleanups.length > 0) return;
    const { refusals } = this.#held;
    this.#undo(true);
    // An observer that answers each undo with an edit would otherwise never stop.
    this.#undo(false);
    for (const refusal of refusals) refusal.report();
  }

  #undo(isObserved: boolean): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = undefined;
    this.#doc.gcFilter = held.gcFilter;
    const undo = (transaction: Y.Transaction): void => {
      this.#undoing = { transaction, held, rollBack: new RollBack(this.#yjs, transaction, held) };
      if (!isObserved) transaction.changed.clear();
    };
    try {
      this.#yjs.transact(this.#doc, undo, UNDO, false);
    } catch {
      // One of the app's observers threw. The edit was undone nevertheless.
    }
  }

  /** Looks ahead, since a transaction's update includes the insertions that its observers have made. */
  #judge(): void {
    const { _transactionCleanups: transactions, clientID, store } = this.#doc;
    for (const [at, transaction] of transactions.entries()) {
      if (this.#verdicts.has(transaction)) continue;
      const from = transaction.beforeState.get(clientID) ?? 0;
      const next = transactions[at + 1];
      const to = next === undefined ? this.#yjs.getState(store, clientID) : (next.beforeState.get(clientID) ?? 0);
      const refusal = this.#isEdit(transaction, to > from, at > 0) ? this.#refusalOf(from, to) : undefined;
      this.#verdicts.set(transaction, refusal !== undefined);
      if (refusal === undefined) continue;
      const held = this.#hold();
      this.error = refusal.error;
      held.refusals.push(refusal);
      if (to > from) addRange(held.inserted, clientID, from, to - from);
      addRanges(held.deleted, transaction.deleteSet);
      // Yjs would destroy them.
      transaction.subdocsRemoved.clear();
    }
  }

  /** Each replica of Yjs deletes redundant formatting by itself, in answer to a change. That is no edit. */
  #isEdit({ local, deleteSet }: Y.Transaction, inserts: boolean, isAnswer: boolean): boolean {
    if (!local || inserts) return local;
    if (!isAnswer) return deleteSet.clients.size > 0;
    return [...deleteSet.clients].some(([client, ranges]) =>
      ranges.some(({ clock, len }) =>
        this.#itemsOf(client, clock, clock + len).some(({ content }) => !(content instanceof this.#yjs.ContentFormat)),
      ),
    );
  }

  #refusalOf(from: number, to: number): Refusal | undefined {
    const inserted = this.#itemsOf(this.#doc.clientID, from, to);
    for (const rule of this.#rules) {
      const refusal = rule(inserted);
      if (refusal !== undefined) return refusal;
    }
    if (this.#held === undefined && this.#undoing === undefined) this.error = undefined;
    return undefined;
  }

  #itemsOf(client: number, from: number, to: number): readonly Y.Item[] {
    const structs = this.#doc.store.clients.get(client);
    if (structs === undefined || to <= from) return [];
    const { findIndexSS, Item } = this.#yjs;
    return structs
      .slice(findIndexSS(structs, from), findIndexSS(structs, to - 1) + 1)
      .filter((one) => one instanceof Item);
  }

  #hold(): Held {
    if (this.#held !== undefined) return this.#held;
    const empty = (): DeleteSet => this.#yjs.createDeleteSet();
    const { gcFilter } = this.#doc;
    this.#held = { inserted: empty(), deleted: empty(), deletedSince: empty(), refusals: [], gcFilter };
    this.#doc.gcFilter = () => false;
    queueMicrotask(() => this.settle());
    return this.#held;
  }

  readonly #observed = (transaction: Y.Transaction): void => {
    // A `Y.UndoManager` that recorded a refused deletion would later insert a second copy.
    if (this.#verdicts.get(transaction) === true) transaction.origin = UNDO;
    if (this.#undoing?.transaction !== transaction) return;
    const { rollBack, held } = this.#undoing;
    addRanges(held.deletedSince, rollBack.deletions);
    rollBack.finish();
  };

  /** Yjs encodes a transaction's update from its `beforeState` and its `deleteSet`, and none if nothing has changed. */
  #beforeUpdate(transaction: Y.Transaction): void {
    if (this.#undoing?.transaction === transaction) {
      const { emitted = transaction.beforeState, deletedSince } = this.#undoing.held;
      this.#undoing = undefined;
      addRanges(deletedSince, transaction.deleteSet);
      if (this.#doc.gc) this.#yjs.tryGc(deletedSince, this.#doc.store, this.#doc.gcFilter);
      transaction.beforeState = emitted;
      transaction.deleteSet = deletedSince;
    }
    this.#judge();
    const held = this.#held;
    if (held === undefined) return;
    held.emitted ??= transaction.beforeState;
    if (this.#verdicts.get(transaction) !== true) addRanges(held.deletedSince, transaction.deleteSet);
    transaction.beforeState = transaction.afterState;
    transaction.deleteSet = this.#yjs.createDeleteSet();
  }
}
