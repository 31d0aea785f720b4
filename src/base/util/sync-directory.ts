/** Syncs a directory, so that a new file's name survives a power cut. */
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { open } from 'node:fs/promises';

/** Windows and some file systems cannot open or sync a directory. */
const CANNOT_SYNC = /^(EACCES|EBADF|EINVAL|EISDIR|ENOSYS|ENOTSUP|EPERM)$/;

/** @throws NodeJS.ErrnoException if the sync is supported, and fails */
export function syncDirectory(dir: string): void {
  let fd: number | undefined;
  try {
    fsyncSync((fd = openSync(dir, 'r')));
  } catch (error) {
    unlessUnsupported(error);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** Like {@link syncDirectory}, without blocking the event loop. */
export function syncDirectoryAsync(dir: string): Promise<void> {
  return open(dir, 'r')
    .then((handle) => handle.sync().finally(() => handle.close()))
    .catch(unlessUnsupported);
}

function unlessUnsupported(error: unknown): void {
  if (!CANNOT_SYNC.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
}
