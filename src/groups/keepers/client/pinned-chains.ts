/**
 * Lets a device read a document from a keeper's store of an earlier group key. Only a device that has a document open
 * can copy it to the new store. For every other chain, the device pins the hash of the last item when it leaves the old
 * store, and reads the chain once the app opens the document. A removed member knows the old store's keys, so only
 * items that are hash-linked to the pin are merged. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { SHARED } from '../../sync/replica-names.ts';
import type { ChainItem } from './chain-format.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import type { Pin } from './previous-epoch-store-keys.ts';
import { chainOf, isFinished } from './remote-store-state.ts';
import type { KeeperStoreKeys, RemoteChain, RemoteStore } from './remote-store-state.ts';

/** The most bytes of one chain that wait in memory for its pinned item: a keeper's whole quota. */
const MAX_HELD_BYTES: number = 32 * 2 ** 20;

/** The pins for a store's chains that have items, and whose replicas this device does not have open. */
export function pinsOf(store: RemoteStore): readonly Pin[] {
  return [...(store.states ?? [])].flatMap(([id, [, tip]]) => (tip === '' || chainOf(store, id) ? [] : [[id, tip]]));
}

/** The stores at a keeper, of earlier versions or keys, that may have data for the replicas with these names. */
export function archivesAt(
  port: KeeperSyncPort,
  keeper: PeerId,
  names: readonly string[],
): readonly (readonly [KeeperStoreKeys, Map<string, string>?])[] {
  return [
    ...(port.storesBeforeUpgrade?.(keeper) ?? []).map((sealed) => [sealed] as const),
    ...(port.retired?.pinnedAt(keeper) ?? []).filter(([sealed, pins]) =>
      names.some((name) => name.startsWith(SHARED) && pins.has(sealed.chain(name).id)),
    ),
  ];
}

/** Whether the named replica may be read from a store. An archive serves only shared data, and only pinned ones. */
export function mayHold({ isArchive, pins, sealed }: RemoteStore, name: string): boolean {
  return !isArchive || (name.startsWith(SHARED) && (pins?.has(sealed.chain(name).id) ?? true));
}

/**
 * Holds an item of a pinned chain back until the pinned item proves it.
 * @param tip the hash of the item as it was received, so that a replaced item breaks the chain
 * @returns the items that may be merged now
 */
export function verifiedItems(store: RemoteStore, chain: RemoteChain, item: ChainItem, tip: string): ChainItem[] {
  if (chain.held === undefined || chain.held.tip !== item.before || chain.held.bytes > MAX_HELD_BYTES)
    chain.held = { items: [], tip, bytes: 0 };
  const { held } = chain;
  held.items.push(item);
  held.tip = tip;
  // The overhead of 256 bytes also bounds the number of empty items.
  held.bytes += item.content.length + 256;
  return tip === store.pins?.get(chain.sealed.id) ? held.items.splice(0) : [];
}

/** Deletes the pins of the chains that this device has read intact. @returns whether there were any */
export function unpinFinished({ retired }: KeeperSyncPort, store: RemoteStore): boolean {
  const { pins, chains, states } = store;
  if (!pins || !states) return false;
  const finished = [...chains.values()].filter((chain) => isFinished(store, chain) && chain.againMs === Infinity);
  if (finished.length === 0) return false;
  for (const { name, sealed } of finished) {
    pins.delete(sealed.id);
    chains.delete(name);
  }
  retired?.pin(store.sealed.id, [...pins]);
  return true;
}
