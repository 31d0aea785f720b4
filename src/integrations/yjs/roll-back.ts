/**
 * Rolls back Yjs transactions that no other replica has seen. `Y.UndoManager` cannot do that: it inserts copies of
 * deleted items, which friends' edits of the originals would miss. So this file takes the deletion marks off again.
 *
 * A client's clocks are contiguous, so inserted items cannot vanish. In a list or a text they become tombstones without
 * content. In a map they become gaps (`GC`), since a tombstone would delete the key's value at every replica.
 */
import type * as Y from 'yjs';
import type { Yjs } from './imported-yjs.ts';

export type DeleteSet = Y.Transaction['deleteSet'];
type SharedType = Y.AbstractType<unknown>;
type KeyChanges = Y.YEvent<SharedType>['keys'];

export interface RolledBack {
  /** The clocks that the refused transactions have used. */
  readonly inserted: DeleteSet;
  readonly deleted: DeleteSet;
  /** The deletions of the accepted transactions since. */
  readonly deletedSince: DeleteSet;
}

export class RollBack {
  readonly #yjs: Yjs;
  readonly #transaction: Y.Transaction;
  readonly #inserted: ReadonlySet<Y.Item>;
  readonly #deleted: ReadonlySet<Y.Item>;
  readonly #deletedSince: ReadonlySet<Y.Item>;
  readonly #restored = new Set<Y.Item>();
  readonly #unlinked = new Set<Y.Item>();
  readonly #keyChanges = new Map<SharedType, KeyChanges>();
  readonly #unobservers: (() => void)[] = [];

  /** Changes the document within `transaction`. The deleted items must not have been garbage-collected. */
  constructor(yjs: Yjs, transaction: Y.Transaction, { inserted, deleted, deletedSince }: RolledBack) {
    this.#yjs = yjs;
    this.#transaction = transaction;
    // Listing the items splits them at the ends of the ranges, which must precede all three lists.
    for (const ranges of [inserted, deleted, deletedSince]) this.#itemsIn(ranges);
    this.#inserted = this.#itemsIn(inserted);
    this.#deleted = this.#itemsIn(deleted).difference(this.#inserted);
    this.#deletedSince = this.#itemsIn(deletedSince);
    const entries = [...this.#inserted, ...this.#deleted].filter(({ parentSub }) => parentSub !== null);
    const shownEntries = entries.filter((item) => !item.deleted);
    for (const item of this.#inserted) item.delete(transaction);
    for (const item of entries) this.#unlinkLastOf(item);
    for (const item of this.#deleted) this.#restore(item);
    for (const item of shownEntries) this.#noteKey(item, false);
    for (const item of this.#restored) this.#noteKey(item, true);
    for (const type of transaction.changed.keys()) this.#amendEventOf(type as SharedType);
  }

  /** The deletions that stay, and that other replicas have yet to hear of. */
  get deletions(): DeleteSet {
    const deletions = this.#yjs.createDeleteSet();
    for (const { id, length } of this.#inserted.union(this.#deleted.difference(this.#restored)))
      addRange(deletions, id.client, id.clock, length);
    return deletions;
  }

  /** Erases the inserted content, also under `gc: false`. Call it once the transaction's observers have run. */
  finish(): void {
    const { store } = this.#transaction.doc;
    for (const unobserve of this.#unobservers) unobserve();
    for (const item of this.#inserted) item.gc(store, this.#unlinked.has(item));
  }

  #itemsIn(ranges: DeleteSet): Set<Y.Item> {
    const items = new Set<Y.Item>();
    this.#yjs.iterateDeletedStructs(this.#transaction, ranges, (struct) => {
      if (struct instanceof this.#yjs.Item) items.add(struct);
    });
    return items;
  }

  /** A key's values are a chain, whose last one counts. An accepted write or deletion of the key ends the roll-back. */
  #unlinkLastOf({ parent, parentSub }: Y.Item): void {
    if (parentSub === null) return;
    const { _map: values } = parent as SharedType;
    let last = values.get(parentSub) ?? null;
    while (last !== null && this.#inserted.has(last) && !this.#deletedSince.has(last)) {
      this.#unlinked.add(last);
      last = last.left;
    }
    if (last === null) return void values.delete(parentSub);
    last.right = null;
    values.set(parentSub, last);
  }

  #restore(item: Y.Item): void {
    if (!item.deleted || !this.#deleted.has(item)) return;
    const parent = item.parent as SharedType;
    if (parent._item !== null) this.#restore(parent._item);
    if (parent._item?.deleted === true || (item.parentSub !== null && item.right !== null)) return;
    item.deleted = false;
    this.#restored.add(item);
    if (item.parentSub === null && item.countable) parent._length += item.length;
    // Yjs reports no change inside a type that is new itself.
    if (parent._item !== null && this.#restored.has(parent._item)) return clearPositions(parent);
    const { changed } = this.#transaction;
    const type = parent as Parameters<typeof changed.get>[0];
    changed.set(type, (changed.get(type) ?? new Set<string | null>()).add(item.parentSub));
  }

  #noteKey({ parent, parentSub, content }: Y.Item, isRestored: boolean): void {
    if (parentSub === null) return;
    const changes: KeyChanges = this.#keyChanges.get(parent as SharedType) ?? new Map();
    const oldValue: unknown = isRestored ? changes.get(parentSub)?.oldValue : content.getContent().at(-1);
    const action = !isRestored ? 'delete' : changes.has(parentSub) ? 'update' : 'add';
    this.#keyChanges.set(parent as SharedType, changes.set(parentSub, { action, oldValue }));
  }

  /** Yjs takes only new clocks for insertions. An observer that precedes the app's makes restored items count, too. */
  #amendEventOf(type: SharedType): void {
    clearPositions(type);
    const amend = (given: unknown): void => {
      const event = given as Y.YEvent<SharedType>;
      if (event.transaction !== this.#transaction) return;
      event.adds = (struct) => this.#restored.has(struct as Y.Item);
      event._keys = this.#keyChanges.get(type) ?? new Map();
    };
    type._eH.l.unshift(amend);
    this.#unobservers.push(() => type.unobserve(amend));
  }
}

export function addRange({ clients }: DeleteSet, client: number, clock: number, len: number): void {
  const ranges = clients.get(client) ?? [];
  ranges.push({ clock, len });
  clients.set(client, ranges);
}

export function addRanges(to: DeleteSet, from: DeleteSet): void {
  for (const [client, ranges] of from.clients) for (const { clock, len } of ranges) addRange(to, client, clock, len);
}

/** Drops the indexes that a list or a text has cached. */
function clearPositions(type: SharedType): void {
  type._searchMarker?.splice(0);
}
