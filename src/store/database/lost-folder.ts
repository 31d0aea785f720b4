/** The folder `db/lost`, which keeps the bytes that a repair could not read. LevelDB's own repair uses it, too. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeDirectory } from '../../base/util/mkdir.ts';
import { syncDirectory } from '../../base/util/sync-directory.ts';
import { markRepair } from './repair-marker.ts';

export function lostFolderIn(folder: string): string {
  return join(folder, 'lost');
}

/** Saves bytes durably, so that their original may be overwritten. @returns the folder that has them */
export async function keepLost(folder: string, name: string, bytes: Uint8Array): Promise<string> {
  const lost = lostFolderIn(folder);
  await markRepair(folder);
  await makeDirectory(lost);
  await writeFile(join(lost, name), bytes, { mode: 0o600, flush: true });
  syncDirectory(lost);
  return lost;
}
