/**
 * Derives the stores that an upgraded group had under its earlier protocol versions. Each version derives other keys,
 * so an upgrade starts new stores. Only a device that has a document open can copy it to a new store, so the earlier
 * ones may hold the only reachable copy for any length of time.
 */
import type { PeerId } from '../../../base/ids.ts';
import { versionOf } from '../../keys/group-credentials.ts';
import { Keyring } from '../../keys/group-crypto.ts';
import type { GroupKeepersPort } from './keeper-ports.ts';
import type { KeeperStoreKeys } from './remote-store-state.ts';

/**
 * The stores at an outside keeper are derived from the current epoch secrets, so a key rotation ends their use. It has
 * to: a removed member can still write to them.
 * @param isInside whether the keeper is a member of the group
 */
export function storesBeforeUpgrade(
  { credentials, ring, members }: GroupKeepersPort,
  keeper: PeerId,
  isInside: boolean,
): readonly KeeperStoreKeys[] {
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
