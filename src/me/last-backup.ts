/** What every start needs of backups. The rest is loaded when somebody makes or opens one. */
import { dataIn } from '../marks/payload.ts';
import type { NodeOnDisk } from './backup-content.ts';

/** Where the time of the last one is saved. */
export const LAST = 'backed-up';

/** When the device made its last backup. */
export async function lastBackupMs({ store }: NodeOnDisk): Promise<number | undefined> {
  return dataIn(await store.readMeta(LAST)) as number | undefined;
}
