/**
 * Makes directories. Shell. Node's recursive `mkdir` will not do: below Linux's /proc it retries for ever, in a thread
 * of its own that keeps the process alive.
 */
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Makes a directory and its missing parents, for their owner only. It may exist already. @throws the system's error */
export async function makeDirectory(dir: string): Promise<void> {
  const missing = await make(dir);
  if (missing === undefined) return;
  const parent = dirname(dir);
  if (parent === dir) throw missing;
  await makeDirectory(parent);
  const stillMissing = await make(dir);
  if (stillMissing !== undefined) throw stillMissing;
}

/** @returns the error if the system says that the parent is missing */
async function make(dir: string): Promise<Error | undefined> {
  try {
    await mkdir(dir, { mode: 0o700 });
    return undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return error as Error;
    // An existing directory is not always EEXIST: a root or a read-only disk may say something else.
    if (await isDirectory(dir)) return undefined;
    throw error;
  }
}

async function isDirectory(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );
}
