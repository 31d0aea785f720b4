/** The time of the last backup, which a device reads without loading the rest of the backup code. */
import { dataIn } from '../../../marks/payload-cbor-codec.ts';
import type { NodeOnDisk } from './backup-content.ts';

/** The database's metadata key for the time of the last backup, in ms since 1970. */
export const LAST_BACKUP_KEY = 'backed-up';

/** When the device made its last backup. */
export async function lastBackupMs({ store }: NodeOnDisk): Promise<number | undefined> {
  return dataIn(await store.readMeta(LAST_BACKUP_KEY)) as number | undefined;
}
