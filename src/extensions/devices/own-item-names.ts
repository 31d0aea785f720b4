/** Reads the names of the user's items from the database, since their apps need not be running. */
import type { PeerId } from '../../base/ids.ts';
import { dataIn } from '../../marks/payload-cbor-codec.ts';
import { ITEMS_PATH } from '../../marks/reserved-paths.ts';
import type { Secret } from '../items/core/records.ts';
import { FINAL } from '../items/format/item-format.ts';
import type { NodeOnDisk } from './backup/backup-content.ts';
import { mayBeApp } from './may-be-app.ts';
import type { DeviceRemoval } from './me-types.ts';

/** @param removed the items that have moved to keys which this device lacks are left out */
export async function ownItemNames(
  { store, nowMs }: NodeOnDisk,
  removed: PeerId | undefined,
): Promise<DeviceRemoval['items']> {
  const names: DeviceRemoval['items'][number][] = [];
  for (const app of store.agents.filter(mayBeApp))
    for (const [path, value] of (await store.readAgent(app))?.saved ?? []) {
      if (!path.startsWith(`${ITEMS_PATH}/secret/`)) continue;
      const { mark, key, version, until, moved } = dataIn(value) as Secret;
      if (version !== FINAL && until > nowMs && moved?.notFor.some((one) => one === removed) !== true)
        names.push({ app, mark, key });
    }
  return names;
}
