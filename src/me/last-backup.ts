/** The time of the last backup, which every start reads. The rest of the backup code is loaded on demand. */
import { dataIn } from '../marks/payload.ts';
import type { NodeOnDisk } from './backup-content.ts';

/** The store's meta key for that time, in ms since 1970. */
export const LAST = 'backed-up';

/** When the device made its last backup. */
export async function lastBackupMs({ store }: NodeOnDisk): Promise<number | undefined> {
  return dataIn(await store.readMeta(LAST)) as number | undefined;
}
