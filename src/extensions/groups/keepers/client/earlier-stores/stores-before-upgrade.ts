/**
 * Derives the ids and encryption keys of the stores that an upgraded group had at keepers under its earlier protocol
 * versions. Each version derives different ids and keys, so after an upgrade the group starts with empty stores. Shared
 * data, such as a Yjs document, reach a new store only when a device opens them and uploads them again. Until then,
 * which may take any length of time, an earlier store may hold the only reachable copy.
 */
import type { PeerId } from '../../../../../base/ids.ts';
import { V1_SECRETS } from '../../../core/group-storage.ts';
import { versionOf } from '../../../keys/group-credentials.ts';
import { Keyring, LINK_BYTES } from '../../../keys/keyring.ts';
import type { GroupKeepersPort } from '../keeper-ports.ts';
import type { KeeperStoreKeys, StoreOfV1 } from '../remote-store-state.ts';

/**
 * The group's stores at a keeper under earlier protocol versions. Outside the group they derive from the current
 * secrets, so a rotation drops them on purpose: a removed member could write there. Only their pins remain.
 * @param isMemberHosted whether the keeper is a member
 */
export function storesBeforeUpgrade(
  { credentials, ring, members }: GroupKeepersPort,
  keeper: PeerId,
  isMemberHosted: boolean,
): readonly KeeperStoreKeys[] {
  // Protocol v3 names an epoch secret by its full hash. No earlier version has had a store under such a secret.
  if (!isMemberHosted && members.secrets.some(({ length }) => length > 2 * LINK_BYTES)) return [];
  const stores: KeeperStoreKeys[] = [];
  for (let version = credentials.began ?? Infinity; version < versionOf(credentials); version += 1) {
    const earlier = new Keyring(credentials.secret, version);
    if (isMemberHosted) stores.push(earlier.storeAtMember(keeper));
    else if (ring.current !== undefined) {
      const secrets = ring.secrets(members.secrets);
      for (const secret of secrets) earlier.add(secret);
      earlier.use(secrets.map((secret) => earlier.hashOf(secret)));
      stores.push(earlier.storeAtKeeper(keeper)!);
    }
  }
  return stores;
}

/**
 * No core runs in the v1 topic, so the group also reads this store's statements and messages, which are signed. A
 * rotation does not drop the store: one is usually due at the move, and can come before the keeper has answered.
 */
export function storeOfV1({ credentials, saved, members }: GroupKeepersPort, keeper: PeerId): StoreOfV1 | undefined {
  const secrets = saved.get(V1_SECRETS) as readonly Uint8Array[] | undefined;
  if (secrets === undefined) return undefined;
  const sealed = new Keyring(credentials.secret, 1).storeUnder(secrets, keeper);
  return { sealed, isTrusted: !members.hasLostDeviceSinceV1 };
}
