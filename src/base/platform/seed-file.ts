/** Stores the seed of a node's Ed25519 identity in the file `identity` of its directory. */
import { Buffer } from 'node:buffer';
import { fsync } from 'node:fs';
import { appendFile, readdir, readFile, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { makeDirectory } from '../util/mkdir.ts';
import { open, rename, rm } from '../util/retry-while-held.ts';
import { syncDirectory } from '../util/sync-directory.ts';
import { HearsayError } from '../errors.ts';
import { mendSeed, noteSeed } from './seed-hash.ts';

const sync = promisify(fsync);

const FILE_NAME = 'identity';
const FILE_TAG = 'hearsay-identity-1';
/** Editors and secret stores change the white space, which includes a byte order mark. */
const FILE_FORM = /^\s*hearsay-identity-1\s+([0-9a-f]{64})\s*$/;
/** Keeps "git add ." from publishing the node's secret key. It matches only hearsay's files: `dir` may hold others. */
const GIT_IGNORES: readonly string[] = ['/identity', '/identity.new', '/db/', '/db.damaged-*', '/db.trust', '/files/'];
/** Unix permission bits. */
const GROUP = 0o070;
const WORLD = 0o007;
const MAX_FILE_BYTES = 1_024;

/** Reads the seed. @returns `undefined` if the file does not exist @throws HearsayError `HEARSAY_BAD_IDENTITY` */
export async function readSeed(dir: string, allowGroupAccess?: boolean): Promise<Uint8Array | undefined> {
  const path = join(dir, FILE_NAME);
  const text = await readIdentityFile(path, allowGroupAccess);
  if (text === undefined) return undefined;
  const seed = FILE_FORM.exec(text)?.[1];
  if (seed !== undefined) return verified(dir, Buffer.from(seed, 'hex'));
  const message = `${path} is not an identity file, which has one line: "${FILE_TAG}" and 64 hex digits. Restore it from a backup, or move it away to start as a new peer.`;
  throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'identity', message, value: 'a file of another form' });
}

/** Each 32 bytes are a valid seed, so a flipped bit would make the node another peer. */
async function verified(dir: string, seed: Uint8Array): Promise<Uint8Array> {
  const mended = await mendSeed(dir, seed);
  if (mended === undefined) return seed;
  // The file may be a read-only secret. Then each start mends the seed again.
  const result = await replaceFile(dir, mended).then(
    () => 'The file was repaired.',
    () => 'The file cannot be written, so restore it from a backup.',
  );
  const message = `One digit of ${join(dir, FILE_NAME)} was damaged. The node is still the same peer. ${result}`;
  process.emitWarning(message, { code: 'HEARSAY_DAMAGED_IDENTITY' });
  return mended;
}

/**
 * Writes the seed, and creates the directory if needed. The seed is synced to disk before this resolves.
 * @throws HearsayError `HEARSAY_STORE_FAILED`
 */
export async function writeSeed(dir: string, seed: Uint8Array): Promise<void> {
  await replaceFile(dir, seed);
  await noteSeed(dir, seed);
  if (await hasEarlierData(dir))
    process.emitWarning(
      `${dir} has data, but its file "${FILE_NAME}" was missing. The node is now a new peer, whom its friends and groups do not know. To undo that, stop it and put the original file back.`,
      { code: 'HEARSAY_NEW_IDENTITY' },
    );
}

async function replaceFile(dir: string, seed: Uint8Array): Promise<void> {
  const path = join(dir, FILE_NAME);
  // The seed goes to a temporary file that is then renamed, so that the write is atomic.
  const beside = `${path}.new`;
  try {
    await makeDirectory(dir);
    await keepOutOfGit(dir).catch(() => undefined); // The user may have made `.gitignore` read-only.
    await rm(beside, { force: true }); // A crash may have left this file. Its identity was never used.
    await withFile(beside, 'wx', async (file) => {
      await file.writeFile(`${FILE_TAG} ${Buffer.from(seed).toString('hex')}\n`);
      await sync(file.fd);
    });
    await rename(beside, path);
    syncDirectory(dir);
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

/**
 * A node opens its database before its identity. By then a reopened LevelDB has a table, and a new one has none. A
 * first start that has ended in between has left the journal empty.
 */
async function hasEarlierData(dir: string): Promise<boolean> {
  const files = await readdir(join(dir, 'db')).catch(() => []);
  const journal = await stat(join(dir, 'db', 'journal-0')).catch(() => undefined);
  return files.some((file) => file.endsWith('.ldb')) && journal?.size !== 0;
}

/** Adds the files that are new since an earlier release wrote the directory's `.gitignore`. */
export async function extendGitIgnore(dir: string): Promise<void> {
  const lines = (await readFile(join(dir, '.gitignore'), 'utf8')).split(/\r?\n/);
  if (lines.includes('/db/')) await keepOutOfGit(dir);
}

/** Appends hearsay's files to the directory's `.gitignore`. At the end of the file, no other line can negate them. */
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

/** @returns `undefined` if the file does not exist, and `''` if it is too long */
async function readIdentityFile(path: string, allowGroupAccess?: boolean): Promise<string | undefined> {
  try {
    return await withFile(path, 'r', async (file) => {
      await expectPrivate(path, (await file.stat()).mode & 0o777, allowGroupAccess);
      const { bytesRead, buffer } = await file.read(Buffer.alloc(MAX_FILE_BYTES + 1), 0, MAX_FILE_BYTES + 1, 0);
      // Windows PowerShell writes UTF-16.
      return bytesRead > MAX_FILE_BYTES ? '' : buffer.toString(buffer[0] === 0xff ? 'utf16le' : 'utf8', 0, bytesRead);
    });
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    const code = (cause as NodeJS.ErrnoException).code;
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined; // If a file blocks the path, `writeSeed` reports it.
    const message = `Cannot read ${path} (${code}). Check that it is a file, and its owner and permissions.`;
    throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'identity', message, value: code, cause });
  }
}

async function expectPrivate(path: string, mode: number, allowGroupAccess?: boolean): Promise<void> {
  // Windows has no modes. There the file is as private as its directory.
  if (process.platform === 'win32' || (mode & (GROUP | WORLD)) === 0) return;
  const isGroupOnly = (mode & WORLD) === 0;
  if (isGroupOnly && (allowGroupAccess ?? process.env['HEARSAY_ALLOW_GROUP_ACCESS'] === '1') === true) return;
  if (!(await supportsModes(`${path}.new`))) return;
  const option = isGroupOnly
    ? " If the file's group needs access, as with Kubernetes' fsGroup, set the option `allowGroupAccess: true`, or HEARSAY_ALLOW_GROUP_ACCESS=1 in the environment."
    : '';
  const message = `Other users have access to ${path}, which holds the node's secret key. Run "chmod 600 ${path}", or make a new identity if somebody may have copied it.${option}`;
  throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'identity', message, value: `mode ${mode.toString(8)}` });
}

/**
 * Whether the file system supports permission bits. FAT does not, and neither do many network disks.
 * @param trial the path of a scratch file for the test, which is deleted before and after
 */
async function supportsModes(trial: string): Promise<boolean> {
  try {
    await rm(trial, { force: true });
    return await withFile(trial, 'wx', async (file) => ((await file.stat()).mode & (GROUP | WORLD)) === 0);
  } catch {
    return true;
  } finally {
    await rm(trial, { force: true }).catch(() => undefined);
  }
}

/** Runs `work` on an open file, and closes it. Yarn's file handles support neither `await using` nor `sync()`. */
async function withFile<T>(path: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path, flags, 0o600);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}
