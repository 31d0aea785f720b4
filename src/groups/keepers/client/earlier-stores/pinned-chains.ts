/**
 * Lets a device download a shared document, such as a Yjs document, that a key rotation left behind in a keeper's old
 * store. Only a device whose app has the document open can copy it to the new store. So when a device unsubscribes from
 * the old store, it saves a "pin" for the chain of each document that is not open: the hash of the chain's last item.
 * It downloads the chain once the app opens the document. A removed member knows the old store's keys and could forge
 * items, so the device merges only the item with the saved hash and the earlier items that are hash-linked to it.
 * Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { SHARED } from '../../../sync/replica-names.ts';
import type { ChainItem } from '../chain-format.ts';
import type { KeeperSyncPort } from '../keeper-sync-port.ts';
import { joinedKeepers } from './keepers-that-joined.ts';
import type { Pin } from './previous-epoch-store-keys.ts';
import { chainOf, hasSomething, isFinished, remoteStoreOf } from '../remote-store-state.ts';
import type { KeeperStoreKeys, RemoteChain, RemoteStore } from '../remote-store-state.ts';

/**
 * Items downloaded from a keeper's store of an earlier group key are buffered in memory until they can be checked
 * against the hash that this device saved of their chain's last item. This limits the buffer of one chain, in bytes. It
 * equals a keeper's whole storage quota.
 */
const MAX_HELD_BYTES: number = 32 * 2 ** 20;

/**
 * Lists the chains that this device must come back for when it unsubscribes from a keeper's store after a key rotation:
 * those that are not empty, and whose replicas the app does not have open. Returns the id of each chain with the hash
 * of its last item, against which the later download is verified.
 * @param names the names of this device's replicas. The chains of the built-in ones are left out, also in a store of an
 *   earlier protocol version, where this device does not read them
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
 * Pins the documents in the keepers' stores of earlier protocol versions, ahead of the next key rotation. Afterwards
 * would be too late: members who have not upgraded still use such a store, so a rotation does not close it, and a
 * removed member can go on writing there.
 *
 * The pins advance only while the group's current store at the same keeper exists and is open. A rotation closes that
 * store, and until then a removed member could as well write to the current store. The last device in a group does not
 * need the store to exist, since no other member could have closed it.
 * @param all the stores to which this device subscribes
 * @param names the names of this device's replicas
 */
export function pinBeforeRotation(port: KeeperSyncPort, all: readonly RemoteStore[], names: readonly string[]): void {
  for (const store of all) {
    if (!store.isArchive || store.isInside || store.pins || !store.states) continue;
    const current = all.find(({ keeper, isOld, isArchive }) => keeper === store.keeper && !isOld && !isArchive);
    if (current?.states && !current.isClosed && (hasSomething(current) || port.isAloneWithStaleKey?.()))
      port.retired?.repin(store.keeper, store.sealed, tipsOf(store, names));
  }
}

/**
 * Lists, by id, the stores that the group formerly used at the keepers, and to which this device subscribes. These
 * are the stores of earlier protocol versions under the current group key, and those stores of earlier group keys from
 * which this device has yet to download one of the named replicas. Only a store of the second kind has `pins`.
 * Pinned stores are also listed at keepers that have since joined the group.
 */
export function archivesAt(
  port: KeeperSyncPort,
  keepers: readonly PeerId[],
  names: readonly string[],
): ReadonlyMap<string, RemoteStore> {
  const archives = new Map<string, RemoteStore>();
  for (const keeper of new Set([...keepers, ...joinedKeepers(port, keepers)])) {
    const add = (sealed: KeeperStoreKeys, pins?: Map<string, string>): void => {
      const store = remoteStoreOf(keeper, sealed, !pins && port.isInside(keeper));
      if (!archives.has(sealed.id)) archives.set(sealed.id, { ...store, isArchive: true, pins });
    };
    if (keepers.includes(keeper)) for (const sealed of port.storesBeforeUpgrade?.(keeper) ?? []) add(sealed);
    for (const [sealed, pins] of port.retired?.pinnedAt(keeper) ?? [])
      if (names.some((name) => name.startsWith(SHARED) && pins.has(sealed.chain(name).id))) add(sealed, pins);
  }
  return archives;
}

/**
 * Whether this device may download the named replica from a keeper's store. A store that the group no longer uses, and
 * that this device consults only for leftover data (`isArchive`), is limited to shared data, such as Yjs documents, and
 * so is any store of an earlier protocol version. If the store has `pins`, they must include the hash of the last item
 * in the replica's chain, to verify the download against.
 */
export function mayHold({ isArchive, isBeforeUpgrade, pins, sealed }: RemoteStore, name: string): boolean {
  return !(isArchive ?? isBeforeUpgrade) || (name.startsWith(SHARED) && (pins?.has(sealed.chain(name).id) ?? true));
}

/**
 * Buffers an item downloaded from a keeper's store of an earlier group key, until the item is known to be authentic. A
 * removed member knows that key and could forge items, so this device saved the hash of the chain's last item when it
 * stopped using the store. Once the item with that hash arrives, it authenticates the buffered items that are
 * hash-linked to it.
 * @param tip the hash of `item`, computed from the bytes received, so that any substitution breaks the hash chain
 * @returns the authenticated items, which may be merged into the replica. Empty if `item` does not have the saved hash
 */
export function verifiedItems(store: RemoteStore, chain: RemoteChain, item: ChainItem, tip: string): ChainItem[] {
  if (chain.held === undefined || chain.held.tip !== item.before || chain.held.bytes > MAX_HELD_BYTES)
    chain.held = { items: [], tip, bytes: 0 };
  const { held } = chain;
  held.items.push(item);
  held.tip = tip;
  // Count 256 bytes of overhead for each buffered item, so that the buffer's size limit also bounds the number of items
  // with empty content.
  held.bytes += item.content.length + 256;
  return tip === store.pins?.get(chain.sealed.id) ? held.items.splice(0) : [];
}

/**
 * For a keeper's store of an earlier group key, this device saves a pin for each chain that it has yet to download: the
 * hash of the chain's last item. This deletes the pins of the chains that have since been downloaded in full, with no
 * item missing or altered, and stops tracking those chains.
 * @returns whether any pin was deleted
 */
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
