/** Reads the names of the user's items from the database, since their apps need not be running. */
import type { PeerId } from '../../base/ids.ts';
import { dataIn } from '../../marks/payload-cbor-codec.ts';
import { ITEMS_PATH } from '../../marks/reserved-paths.ts';
import type { Secret } from '../items/core/records.ts';
import { FINAL } from '../items/format/item-format.ts';
import type { NodeOnDisk } from './backup/backup-content.ts';
import type { LinkingPort } from './device-linking.ts';
import { mayBeApp } from './may-be-app.ts';
import type { DeviceRemoval } from './me-types.ts';

/** A handler that awaits the removal holds up its own app, so the wait for the apps ends after this (our choice). */
const MOVE_WAIT_MS = 5_000;

/** Resolves once the running apps have moved their items to new keys, or are too busy to. */
export function movedItems(port: Pick<LinkingPort, 'trustChanged' | 'appsSettled' | 'clock'>): Promise<void> {
  port.trustChanged();
  return new Promise((resolve) => {
    const cancel = port.clock.after(MOVE_WAIT_MS, resolve);
    void port.appsSettled().then(cancel).then(resolve);
  });
}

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
