/** Keeps the seed of a node's identity in the file `identity` of its directory. */
import { Buffer } from 'node:buffer';
import { fsync } from 'node:fs';
import { appendFile, open, readFile, rename, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { makeDirectory } from '../util/mkdir.ts';
import { HearsayError } from '../errors.ts';

const sync = promisify(fsync);

const FILE_NAME = 'identity';
const FILE_TAG = 'hearsay-identity-1';
const FILE_FORM = /^hearsay-identity-1 ([0-9a-f]{64})\n$/;
/**
 * Many apps keep `dir` among their sources, where a "git add ." would publish the key. No pattern is wider than our
 * files, since `dir` may hold those of others.
 */
const GIT_IGNORES: readonly string[] = ['/identity', '/identity.new', '/db/', '/db.damaged-*', '/files/'];
/** The mode's bits for everybody but the owner. */
const OTHERS = 0o077;
const FILE_BYTES = FILE_TAG.length + 1 + 64 + 1;

/** @returns `undefined` if there is none @throws HearsayError `HEARSAY_BAD_IDENTITY` */
export async function readSeed(dir: string): Promise<Uint8Array | undefined> {
  const path = join(dir, FILE_NAME);
  const text = await readIdentityFile(path);
  if (text === undefined) return undefined;
  const seed = FILE_FORM.exec(text)?.[1];
  if (seed !== undefined) return Buffer.from(seed, 'hex');
  const message = `${path} is not an identity file. Restore it from a backup, or move it away to start as a new peer.`;
  throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'identity', message, value: 'a file of another form' });
}

/**
 * Makes the directory, too. The seed is safely on disk before this resolves.
 * @throws HearsayError `HEARSAY_STORE_FAILED`
 */
export async function writeSeed(dir: string, seed: Uint8Array): Promise<void> {
  const path = join(dir, FILE_NAME);
  // Renamed when it is complete, so that there is a whole file or none.
  const beside = `${path}.new`;
  try {
    await makeDirectory(dir);
    await keepOutOfGit(dir).catch(() => undefined); // The user may have made it read-only.
    await rm(beside, { force: true }); // Left by a process that died here. Its identity was never used.
    await withFile(beside, 'wx', async (file) => {
      await file.writeFile(`${FILE_TAG} ${Buffer.from(seed).toString('hex')}\n`);
      await sync(file.fd);
    });
    await rename(beside, path);
    await syncDirectory(dir);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw new HearsayError('HEARSAY_STORE_FAILED', {
      field: 'dir',
      message: `Cannot write a new identity to ${dir} (${code}).`,
      value: code,
      cause,
    });
  }
}

/** Adds our files to the `.gitignore` of the directory, at its end, where no other line can take them back. */
async function keepOutOfGit(dir: string): Promise<void> {
  const path = join(dir, '.gitignore');
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '';
    throw error;
  });
  const lines = text.split(/\r?\n/);
  const missing = GIT_IGNORES.filter((line) => !lines.includes(line));
  if (missing.length === 0) return;
  const start = text === '' || text.endsWith('\n') ? '' : '\n';
  await appendFile(path, `${start}${missing.join('\n')}\n`);
}

/**
 * @returns the text, or `undefined` if there is no such file. Reads one byte too many, so that a longer file does not
 *   pass.
 */
async function readIdentityFile(path: string): Promise<string | undefined> {
  try {
    return await withFile(path, 'r', async (file) => {
      const mode = (await file.stat()).mode & 0o777;
      // Windows has no modes. There the file is as private as its directory.
      if (process.platform !== 'win32' && (mode & OTHERS) !== 0 && (await supportsModes(`${path}.new`))) {
        const message = `Other users have access to ${path}, which holds the node's secret key. Run "chmod 600 ${path}", or make a new identity if somebody may have copied it.`;
        throw new HearsayError('HEARSAY_BAD_IDENTITY', {
          field: 'identity',
          message,
          value: `mode ${mode.toString(8)}`,
        });
      }
      const { bytesRead, buffer } = await file.read(Buffer.alloc(FILE_BYTES + 1), 0, FILE_BYTES + 1, 0);
      return buffer.toString('latin1', 0, bytesRead);
    });
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    const code = (cause as NodeJS.ErrnoException).code;
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined; // If something is in the way, writing a new one reports it.
    const message = `Cannot read ${path} (${code}). Check that it is a file, and its owner and permissions.`;
    throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'identity', message, value: code, cause });
  }
}

/**
 * Whether the file system can keep a file from others. FAT cannot, and neither can many network disks.
 * @param trial a file that may be overwritten
 */
async function supportsModes(trial: string): Promise<boolean> {
  try {
    await rm(trial, { force: true });
    return await withFile(trial, 'wx', async (file) => ((await file.stat()).mode & OTHERS) === 0);
  } catch {
    return true;
  } finally {
    await rm(trial, { force: true }).catch(() => undefined);
  }
}

/** Makes the new name survive a power cut. Windows cannot open a directory, and does not need this. */
async function syncDirectory(dir: string): Promise<void> {
  if (process.platform === 'win32') return;
  await withFile(dir, 'r', ({ fd }) => sync(fd));
}

/** Closes the file in the end. The files of Yarn know neither `await using` nor `sync()`. */
async function withFile<T>(path: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path, flags, 0o600);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}
