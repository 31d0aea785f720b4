/**
 * Lets a device download a shared document, such as a Yjs document, that a key rotation left behind in a keeper's old
 * store. Only a device whose app has the document open can copy it to the new store. So when a device unsubscribes from
 * the old store, it saves a "pin" for the chain of each document that is not open: the hash of the chain's last item.
 * It downloads the chain once the group lists the document, or the app opens it. A removed member knows the old store's
 * keys and could forge items, so the device merges only the item with the saved hash and the earlier items that are
 * hash-linked to it. Sans-I/O.
 */
import type { PeerId } from '../../../../../base/ids.ts';
import { SHARED } from '../../../sync/replica-names.ts';
import type { ChainItem } from '../chain-format.ts';
import type { KeeperSyncPort } from '../keeper-sync-port.ts';
import { joinedKeepers } from './keepers-that-joined.ts';
import type { Pin } from './retired-stores.ts';
import {
  chainOf,
  hasSomething,
  isFinished,
  remoteStoreOf,
  type KeeperStoreKeys,
  type RemoteChain,
  type RemoteStore,
} from '../remote-store-state.ts';

/** The most bytes of one chain that wait in memory for its pinned item: a keeper's whole quota. */
const MAX_HELD_BYTES: number = 32 * 2 ** 20;

/**
 * Pins the non-empty chains whose replicas are not open, before this device unsubscribes from an earlier store.
 * @param names this device's replicas. The built-in ones are never pinned, even in a store of an earlier version
 */
export function pinsOf(store: RemoteStore, names: Iterable<string> = []): readonly Pin[] {
  return tipsOf(store, names).filter(([id]) => !chainOf(store, id));
}

/** The id and the last item's hash of each non-empty chain, except those of the built-in replicas in `names`. */
function tipsOf({ sealed, states }: RemoteStore, names: Iterable<string>): readonly Pin[] {
  const builtIn = [...names].filter((name) => !name.startsWith(SHARED)).map((name) => sealed.chain(name).id);
  return [...(states ?? [])].flatMap(([id, [, tip]]) => (tip === '' || builtIn.includes(id) ? [] : [[id, tip]]));
}

/**
 * Pins the documents in the stores of earlier protocol versions, ahead of the next rotation, which does not close them:
 * a removed member can go on writing there. Pins advance only while the current store at that keeper exists and is
 * open, when a removed member could as well write to it. The last device in a group does not need it to exist, since
 * nobody else could have closed it.
 */
export function pinBeforeRotation(port: KeeperSyncPort, all: readonly RemoteStore[], names: readonly string[]): void {
  for (const store of all) {
    if (!store.isArchive || store.isMemberHosted || store.pins || !store.states) continue;
    const current = all.find(({ keeper, isOld, isArchive }) => keeper === store.keeper && !isOld && !isArchive);
    if (current?.states && !current.isClosed && (hasSomething(current) || port.isAloneWithStaleKey?.()))
      port.retired?.repin(store.keeper, store.sealed, tipsOf(store, names));
  }
}

/**
 * The former stores to subscribe to, by id: those of earlier protocol versions under the current key, and those of
 * earlier keys with `pins` for a named replica, also at keepers that have since joined the group.
 */
export function archivesAt(
  port: KeeperSyncPort,
  keepers: readonly PeerId[],
  names: readonly string[],
): ReadonlyMap<string, RemoteStore> {
  const archives = new Map<string, RemoteStore>();
  for (const keeper of new Set([...keepers, ...joinedKeepers(port, keepers)])) {
    const add = (sealed: KeeperStoreKeys, pins?: Map<string, string>, isOfV1 = false): void => {
      const store = remoteStoreOf(keeper, sealed, !pins && port.isGroupMember(keeper));
      if (!archives.has(sealed.id)) archives.set(sealed.id, { ...store, isArchive: true, isOfV1, pins });
    };
    const pinned = port.retired?.pinnedAt(keeper) ?? [];
    const v1 = port.storeOfV1?.(keeper);
    if (v1 !== undefined)
      add(v1.sealed, v1.isTrusted ? undefined : new Map(pinned.find(([{ id }]) => id === v1.sealed.id)?.[1]), true);
    if (keepers.includes(keeper)) for (const sealed of port.storesBeforeUpgrade?.(keeper) ?? []) add(sealed);
    for (const [sealed, pins] of pinned)
      if (names.some((name) => name.startsWith(SHARED) && pins.has(sealed.chain(name).id))) add(sealed, pins);
  }
  return archives;
}

/** Archives and stores of protocol v2 supply only shared data, and with `pins` only pinned chains. */
export function mayHold(port: KeeperSyncPort, store: RemoteStore, name: string): boolean {
  const { isOld, isArchive, isBeforeUpgrade, isOfV1, pins, sealed } = store;
  if (isOfV1 === true && !name.startsWith(SHARED)) return true;
  // The opener of a personal link has no pins, and a removed member can begin an expired store again.
  if (isOld && name.startsWith(SHARED) && (store.isUntrusted || port.isOpening?.())) return false;
  return !(isArchive ?? isBeforeUpgrade) || (name.startsWith(SHARED) && (pins?.has(sealed.chain(name).id) ?? true));
}

/**
 * Holds back an item of a pinned chain until the pinned item proves it, since a removed member could forge it.
 * @param tip the hash of the item as received, so that a replaced item breaks the chain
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

/** Deletes the pins of the chains that this device has read intact. @returns the names of their replicas */
export function unpinFinished({ retired }: KeeperSyncPort, store: RemoteStore): readonly string[] {
  const { pins, chains, states } = store;
  if (!pins || !states) return [];
  const finished = [...chains.values()].filter(
    (chain) => pins.has(chain.sealed.id) && isFinished(store, chain) && chain.againMs === Infinity,
  );
  if (finished.length === 0) return [];
  for (const { name, sealed } of finished) {
    pins.delete(sealed.id);
    chains.delete(name);
  }
  retired?.pin(store.sealed.id, [...pins]);
  return finished.map(({ name }) => name);
}
