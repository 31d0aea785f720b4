/**
 * Recursive directory creation. Node's recursive `mkdir` is unsuitable: below Linux's /proc it retries forever, in a
 * thread that keeps the process alive. I/O adapter.
 */
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncDirectory } from './sync-directory.ts';

/** Creates a directory and its missing parents, with mode 0700. It may exist already. @throws the system's error */
export async function makeDirectory(dir: string): Promise<void> {
  const missing = await make(dir);
  if (missing === undefined) return;
  const parent = dirname(dir);
  if (parent === dir) throw missing;
  await makeDirectory(parent);
  const stillMissing = await make(dir);
  if (stillMissing !== undefined) throw stillMissing;
}

/** Creates one directory. @returns the `ENOENT` error if its parent is missing */
async function make(dir: string): Promise<Error | undefined> {
  try {
    await mkdir(dir, { mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return error as Error;
    // An existing directory does not always give EEXIST: a root or a read-only disk may report another error.
    if (await isDirectory(dir)) return undefined;
    throw error;
  }
  // A power cut could otherwise take the new name, and with it all that was synced inside.
  syncDirectory(dirname(dir));
  return undefined;
}

async function isDirectory(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );
}
