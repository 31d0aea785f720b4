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
import type { Pin } from './previous-epoch-store-keys.ts';
import { chainOf, isFinished } from '../remote-store-state.ts';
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
  const builtIn = [...names].filter((name) => !name.startsWith(SHARED)).map((name) => store.sealed.chain(name).id);
  return [...(store.states ?? [])].flatMap(([id, [, tip]]) =>
    tip === '' || chainOf(store, id) || builtIn.includes(id) ? [] : [[id, tip]],
  );
}

/**
 * Lists the stores that the group formerly used at a keeper, and that may still hold data of the named replicas. These
 * are all stores of earlier protocol versions, and those stores of earlier group keys from which this device has yet to
 * download one of the replicas. A store of the second kind comes with the saved hashes of its chains' last items, by
 * chain id.
 */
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
