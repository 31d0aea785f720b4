/** Syncs a directory, so that a new file's name survives a power cut. */
import { closeSync, fsyncSync, openSync } from 'node:fs';

/** Windows and some file systems cannot open or sync a directory. */
const CANNOT_SYNC = /^(EACCES|EBADF|EINVAL|EISDIR|ENOSYS|ENOTSUP|EPERM)$/;

/** @throws NodeJS.ErrnoException if the sync is supported, and fails */
export function syncDirectory(dir: string): void {
  let fd: number | undefined;
  try {
    fsyncSync((fd = openSync(dir, 'r')));
  } catch (error) {
    if (!CANNOT_SYNC.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
