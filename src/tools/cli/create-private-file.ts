/** Creates a file exclusively (`O_EXCL`), readable only by its owner. */
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { HearsayError } from '../../base/errors.ts';
import { rm } from '../../base/util/retry-while-held.ts';
import { syncDirectoryAsync } from '../../base/util/sync-directory.ts';

/**
 * @param make produces the content. It runs after the file is created, so that an unwritable path fails early
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if the file exists, or `HEARSAY_STORE_FAILED`. No partial file is left
 */
export async function writeNewFile<T extends { readonly data: Uint8Array }>(
  path: string,
  make: () => Promise<T>,
): Promise<T> {
  const file = await open(path, 'wx', 0o600).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'EEXIST') throw notWritten(path, cause);
    const message = `There is a file ${path} already. Give another name.`;
    throw new HearsayError('HEARSAY_BAD_CONFIG', { field: 'file', message, value: path, cause });
  });
  try {
    const made = await make();
    await file.writeFile(made.data).catch((cause: NodeJS.ErrnoException) => {
      throw notWritten(path, cause);
    });
    await file.sync();
    await file.close();
    await syncDirectoryAsync(dirname(path));
    return made;
  } catch (error) {
    await file.close().catch(() => undefined);
    await rm(path, { force: true });
    throw error;
  }
}

function notWritten(path: string, cause: NodeJS.ErrnoException): HearsayError {
  const why = cause.code === 'ENOSPC' ? 'The disk is full' : cause.code;
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'file',
    message: `Cannot write ${path}: ${why}.`,
    value: path,
    cause,
  });
}
