/**
 * A keeper that joins the group stops being its keeper, but the stores that it held in that role may have the only copy
 * of a message or a document. Members treat those stores as after a key rotation: they close them, read them to their
 * end, and pin the documents that are not open (`pinned-chains.ts`). This file decides at which peers a device still
 * reads such earlier stores. Sans-I/O.
 */
import type { PeerId } from '../../../../../base/ids.ts';
import type { Keyring } from '../../../keys/keyring.ts';
import type { MembershipLog } from '../../../membership/membership-log.ts';
import type { KeeperSyncPort } from '../keeper-sync-port.ts';
import { hasSomething, remoteStoreOf, type KeeperStoreKeys, type RemoteStore } from '../remote-store-state.ts';
import type { RetiredStores } from './retired-stores.ts';

/**
 * The members that were keepers before they joined, and hold a store that this device has not finished.
 * @param chosen this device's keepers. It is among them itself whenever it needs any
 */
export function joinedKeepers(port: KeeperSyncPort, chosen: readonly PeerId[]): readonly PeerId[] {
  return chosen.includes(port.our) ? (port.retired?.keepers ?? []).filter((keeper) => port.isGroupMember(keeper)) : [];
}

/** The earlier stores that this device has yet to finish, at the `chosen` keepers or at those that have joined. */
export function unfinishedAt(port: KeeperSyncPort, chosen: readonly PeerId[]): readonly RemoteStore[] {
  return [...new Set([...chosen, ...joinedKeepers(port, chosen)])].flatMap((keeper) =>
    (port.retired?.at(keeper) ?? []).map(([sealed, origin]) => ({
      ...remoteStoreOf(keeper, sealed, false),
      isOld: true,
      ...origin,
    })),
  );
}

/**
 * Whether a store that is no longer current must be read to its end. At a keeper that has joined the group, not if it
 * has refused the subscription or reported an empty store. For `chosen`, see {@link joinedKeepers}.
 */
export function mustFinish(port: KeeperSyncPort, chosen: readonly PeerId[], store: RemoteStore): boolean {
  if (store.isMemberHosted) return false;
  if (!port.isGroupMember(store.keeper)) return chosen.includes(store.keeper);
  const mayHaveData = store.states === undefined ? store.idle !== Infinity : hasSomething(store);
  return chosen.includes(port.our) && (store.isOld || mayHaveData);
}

/**
 * The current store at a keeper outside the group. There is none between the end of the keeper's membership and the
 * next rotation: it knows that store's key, so the pins stay in force.
 */
export function storeOutside(
  { ring, members }: { readonly ring: Keyring; readonly members: MembershipLog },
  retired: RetiredStores,
  keeper: PeerId,
): KeeperStoreKeys | undefined {
  const store = ring.storeAtKeeper(keeper);
  return members.members.has(keeper) && retired.pinnedAt(keeper).some(([{ id }]) => id === store?.id)
    ? undefined
    : store;
}
