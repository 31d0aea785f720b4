/**
 * Derives the ids and encryption keys of the stores that an upgraded group had at keepers under its earlier protocol
 * versions. Each version derives different ids and keys, so after an upgrade the group starts with empty stores. Shared
 * data, such as a Yjs document, reach a new store only when a device opens them and uploads them again. Until then,
 * which may take any length of time, an earlier store may hold the only reachable copy.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { versionOf } from '../../../keys/group-credentials.ts';
import { Keyring, LINK_BYTES } from '../../../keys/group-crypto.ts';
import type { GroupKeepersPort } from '../keeper-ports.ts';
import type { KeeperStoreKeys } from '../remote-store-state.ts';

/**
 * Derives the ids and encryption keys of the group's stores at a keeper, one for each protocol version that the group
 * used before its current one. For a keeper outside the group, they are derived from the current epoch secrets. So
 * after a key rotation this no longer returns the stores that were in use before it. That is intended: a removed member
 * still has the keys of those stores, and could write to them. From then on they are read only as far as they were
 * pinned (`pinned-chains.ts`).
 * @param isInside whether the keeper is a member of the group
 */
export function storesBeforeUpgrade(
  { credentials, ring, members }: GroupKeepersPort,
  keeper: PeerId,
  isInside: boolean,
): readonly KeeperStoreKeys[] {
  // Protocol v3 names an epoch secret by its full hash. No earlier version has had a store under such a secret.
  if (!isInside && members.secrets.some(({ length }) => length > 2 * LINK_BYTES)) return [];
  const stores: KeeperStoreKeys[] = [];
  for (let version = credentials.began ?? Infinity; version < versionOf(credentials); version += 1) {
    const earlier = new Keyring(credentials.secret, version);
    if (isInside) stores.push(earlier.storeAtMember(keeper));
    else if (ring.current !== undefined) {
      const secrets = ring.secrets(members.secrets);
      for (const secret of secrets) earlier.add(secret);
      earlier.use(secrets.map((secret) => earlier.hashOf(secret)));
      stores.push(earlier.storeAtKeeper(keeper)!);
    }
  }
  return stores;
}
