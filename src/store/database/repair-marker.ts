/**
 * The empty file `db/repairing`, which exists from the start of a repair until trust is restored. A repair removes the
 * evidence of damage first, so a start that ended halfway would leave a database that looks sound, and lacks entries.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { rm } from '../../base/util/retry-while-held.ts';
import { writeSynced } from '../../base/util/sync-file.ts';
import { DATABASE_FOLDER, storeError } from './abstract-level-operations.ts';
import type { RepairMarker } from './database-handle.ts';

export function repairMarkerIn(dir: string): RepairMarker | undefined {
  const path = join(dir, DATABASE_FOLDER, 'repairing');
  return {
    wasSet: existsSync(path),
    set: () => writeSynced(path, '').catch((error: unknown) => Promise.reject(storeError(error))),
    clear: () => rm(path, { force: true }),
  };
}
