/** Makes a file outside the database survive a power cut. */
import { writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { open } from './retry-while-held.ts';
import { syncDirectoryAsync } from './sync-directory.ts';

/** Syncs the content, and not the name. Windows syncs only a handle that is open for writing. */
export async function syncFile(path: string): Promise<void> {
  const handle = await open(path, 'r+');
  await handle.datasync().finally(() => handle.close());
}

/** Writes a file, and syncs its content and its name. */
export async function writeSynced(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(path, content, { flush: true });
  await syncDirectoryAsync(dirname(path));
}
