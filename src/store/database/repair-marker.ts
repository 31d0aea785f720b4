/**
 * The file `db/repairing`, which exists from the start of a repair until its report is out. A repair removes the
 * evidence of damage first, so a start that ended halfway would leave a database that looks sound, and lacks entries.
 * The file is empty until trust is restored, and then has the report.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Buffer } from '#platform';
import { writeSynced } from '../../base/util/sync-file.ts';
import { DATABASE_FOLDER, storeError } from './abstract-level-operations.ts';
import { withChecksum } from './checksum.ts';
import type { Rescue } from './corruption-report.ts';
import type { RepairMarker } from './database-handle.ts';
import { readNote } from './folder-notes.ts';

const NAME = 'repairing';

/** Call it before any change that takes the evidence of damage away. */
export function markRepair(folder: string): Promise<void> {
  return writeSynced(join(folder, NAME), '');
}

export function repairMarkerIn(dir: string): RepairMarker | undefined {
  const folder = join(dir, DATABASE_FOLDER);
  const path = join(folder, NAME);
  return {
    async read() {
      if (!existsSync(path)) return undefined;
      const report = await readNote(folder, NAME);
      return report === undefined ? 'unfinished' : (JSON.parse(report.toString()) as Rescue);
    },
    set: () => markRepair(folder).catch((error: unknown) => Promise.reject(storeError(error))),
    // Without the report, the next start at worst repairs again.
    finish: (rescue) =>
      writeSynced(path, withChecksum(Buffer.from(NAME), Buffer.from(JSON.stringify(rescue)))).catch(() => undefined),
    clear() {
      try {
        rmSync(path, { force: true });
      } catch {
        // The next start repeats the report.
      }
    },
  };
}
