/** Decides when a device may leave an old store, and saves what is left to do there. Sans-I/O. */
import type { KeeperSyncPort } from '../keeper-sync-port.ts';
import { hasSomething, isFinished, type RemoteStore } from '../remote-store-state.ts';
import { pinsOf } from './pinned-chains.ts';

export function isReadToItsEnd(port: KeeperSyncPort, store: RemoteStore): boolean {
  // Until the store is closed, a member who has not heard of the rotation can get an upload confirmed there.
  const isClosing = !store.isClosed && !store.isUntrusted && hasSomething(store) && port.isNamed?.(store.keeper);
  if (store.states === undefined || isClosing) return false;
  return [...store.chains.values()].every((chain) => isFinished(store, chain));
}

/**
 * Saves that the store's unopened documents are still to be read, and that the store is to be superseded.
 * @param names this device's replicas
 */
export function saveRemains(port: KeeperSyncPort, store: RemoteStore, names: Iterable<string>, isRead: boolean): void {
  const pins = pinsOf(store, names);
  port.retired?.pin(store.sealed.id, store.isUntrusted || port.isOpening?.() ? [] : pins);
  if (!isRead || store.isUntrusted || store.report.isHeld !== true) return;
  const isIntact = store.chains.has('log') && [...store.chains.values()].every(({ againMs }) => againMs === Infinity);
  port.held?.add(store.keeper, store.sealed.id, isIntact && pins.length === 0);
}
