/**
 * Decides whether a keeper may still hold a shared document, such as a Yjs document, that this device has not
 * downloaded because its app has not opened it. After the document's author has left the group, the keeper may have the
 * only copy, so this device must not stop using that keeper yet. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { pinsOf } from './earlier-stores/pinned-chains.ts';
import { isExhausted, type RemoteStore } from './remote-store-state.ts';

/**
 * Whether an outside store has data of an unopened replica. A silent keeper is assumed to have some. Pinned stores do
 * not count, since their pins are saved.
 */
export function mayHoldUnopened(store: RemoteStore): boolean {
  if (store.isMemberHosted || store.pins) return false;
  return store.states === undefined ? store.idle !== Infinity : pinsOf(store).length > 0;
}

/**
 * Reports each former keeper to `port.exhausted` once nothing is left to download in any of its stores, including
 * unopened documents. `all` has the subscribed stores at every keeper.
 */
export function reportExhausted(port: KeeperSyncPort, keepers: readonly PeerId[], all: readonly RemoteStore[]): void {
  for (const keeper of keepers.filter((one) => port.isFormer?.(one))) {
    const stores = all.filter((store) => store.keeper === keeper);
    const isRead = stores.length > 0 && stores.every((store) => isExhausted(store) && !mayHoldUnopened(store));
    if (isRead && !port.retired?.pinnedAt(keeper).length) port.exhausted?.(keeper);
  }
}

/**
 * Saves the current store's key only for a group's last device, while a rotation is due and the store may hold an
 * unopened document: after a restart it may rotate before it uses keepers, and lose that key. Otherwise deletes it.
 */
export function saveKeyIfAtRisk(port: KeeperSyncPort, store: RemoteStore): void {
  if (port.isAloneWithStaleKey?.() && mayHoldUnopened(store)) port.retired?.add(store.keeper, store.sealed);
  else port.retired?.delete(store.sealed.id);
}
