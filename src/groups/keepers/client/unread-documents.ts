/**
 * Decides whether a keeper may still hold a shared document, such as a Yjs document, that this device has not
 * downloaded because its app has not opened it. After the document's author has left the group, the keeper may have the
 * only copy, so this device must not stop using that keeper yet. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { pinsOf } from './earlier-stores/pinned-chains.ts';
import { isExhausted } from './remote-store-state.ts';
import type { RemoteStore } from './remote-store-state.ts';

/**
 * Whether the group's store at a keeper outside the group has data of a replica that the app does not have open. A
 * store whose keeper has neither answered nor refused this device's subscription is assumed to have some. A store
 * that is read only up to its pins does not count, since those are saved.
 */
export function mayHoldUnopened(store: RemoteStore): boolean {
  if (store.isInside || store.pins) return false;
  return store.states === undefined ? store.idle !== Infinity : pinsOf(store).length > 0;
}

/**
 * This device goes on downloading from a keeper whose address only a former member had published. This reports each
 * such keeper to `port.exhausted` once nothing is left to download there, including the documents that the app has not
 * opened yet, in the current store or in a store of an earlier group key.
 * @param all the stores to which this device subscribes, at any keeper
 */
export function reportExhausted(port: KeeperSyncPort, keepers: readonly PeerId[], all: readonly RemoteStore[]): void {
  for (const keeper of keepers.filter((one) => port.isFormer?.(one))) {
    const stores = all.filter((store) => store.keeper === keeper);
    const isRead = stores.length > 0 && stores.every((store) => isExhausted(store) && !mayHoldUnopened(store));
    if (isRead && !port.retired?.pinnedAt(keeper).length) port.exhausted?.(keeper);
  }
}

/**
 * The key of the group's current store at a keeper is derived from the group key, so it is normally not saved, and this
 * deletes any saved copy. The exception is the last device in a group, while a key rotation is due and the store may
 * hold an unopened document. After a restart that device uses no keepers at first, and may rotate the group key in the
 * meantime. It would then be unable to derive the store's key, so this saves it.
 */
export function saveKeyIfAtRisk(port: KeeperSyncPort, store: RemoteStore): void {
  if (port.isAloneWithStaleKey?.() && mayHoldUnopened(store)) port.retired?.add(store.keeper, store.sealed);
  else port.retired?.delete(store.sealed.id);
}
