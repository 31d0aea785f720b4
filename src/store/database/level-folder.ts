/**
 * The database backend for Node: opens and repairs the LevelDB in a node's directory, and renames one that is beyond
 * repair. `#database` in package.json picks this file on Node and indexed-db.ts elsewhere.
 */
import { chmod, open, readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { makeDirectory } from '../../base/util/mkdir.ts';
import { isHeld, rename, retryWhileHeld, rm } from '../../base/util/retry-while-held.ts';
import { HearsayError } from '../../base/errors.ts';
import { JOURNAL_PREFIX, JournalFile } from '../journal/journal-file.ts';
import { damage, DATABASE_FOLDER, rootCause, storeError, type Database } from './abstract-level-operations.ts';
import { findLogDamage } from './find-log-damage.ts';
import { HELD_HERE, holdFolder, withLock } from './folder-lock.ts';
import type { DatabaseHandle, RepairedDatabase } from './database-handle.ts';
import { loadLevel } from './leveldb-module-loader.ts';
import { expectFreeSpace, Reopener } from './reopener.ts';

export { openTrustCopy } from '../trust-file.ts';
export { recoveryOf } from './reopener.ts';

const DATA_FILE: RegExp = /\.(ldb|sst|log)$/;
const TABLE: RegExp = /\.(ldb|sst)$/;
/** Matches the name of a table file in an error of LevelDB. */
const NAMED_TABLE: RegExp = /[0-9]+\.(ldb|sst)/;
/** The magic number in the last 8 bytes of every LevelDB table. */
const TABLE_END = '57fb808b247547db';
const LOG: RegExp = /^[0-9]+\.log$/;
/** The size of LevelDB's block cache. Our choice: a few full batches, since a running node rarely reads. */
const CACHE_BYTES: number = 1024 * 1024;

/** Matches the system's errors for a file system that cannot lock files. */
const NO_LOCKS: RegExp = /no locks available|not supported|not implemented/i;
/** The polling interval for a directory that another node is using. Our choice: a person hardly notices it. */
const RETRY_MS = 100;

/**
 * Opens the database of a directory, or creates both.
 * @param wait whether to wait until no other node uses it
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_LOCKED`, `HEARSAY_STORE_DAMAGED`, `HEARSAY_STORE_FAILED`
 */
export async function openDir(dir: string, wait: boolean): Promise<DatabaseHandle> {
  await expectNoDatabase(dir);
  return withStoreErrors(dir, async () => {
    const folder = folderIn(dir);
    await makeDirectory(dir).catch((cause: NodeJS.ErrnoException) => {
      const hint = cause.code === 'EEXIST' ? ` ${cause.path} is a file or a broken symbolic link.` : '';
      throw failed(dir, `The directory ${dir} cannot be created: ${cause.code}.${hint}`, cause);
    });
    await makeDirectory(folder);
    // An existing or copied folder may have a wider mode. A file system without modes refuses, which is harmless.
    await chmod(folder, 0o700).catch(() => undefined);
    const { db, dropped, letGo } = await openFiles(folder, wait);
    const reopener = new Reopener(db, folder);
    return {
      db,
      dropped,
      makeJournal: (keptBytes, isSynced, secret) => new JournalFile(folder, keptBytes, isSynced, secret, reopener),
      recover: () => reopener.run(),
      release: () => db.close().finally(letGo),
    };
  });
}

/** A node that exists in there already still opens, and so does a directory with the app's own LevelDB. */
async function expectNoDatabase(dir: string): Promise<void> {
  if (basename(dir) !== DATABASE_FOLDER) return;
  const files = await filesIn(dir);
  const isOfNode = files.includes('CURRENT') && files.some((file) => file.startsWith(JOURNAL_PREFIX));
  if (!isOfNode || files.includes(DATABASE_FOLDER)) return;
  const message = `${dir} is the database of a node. Give that node's directory, ${dirname(dir)}.`;
  throw new HearsayError('HEARSAY_BAD_CONFIG', { field: 'dir', message, value: dir });
}

/** LevelDB appends names with `/`, which Windows refuses after the prefix `\\?\`. */
function folderIn(dir: string): string {
  const folder = join(dir, DATABASE_FOLDER);
  if (process.platform !== 'win32') return folder;
  return folder.replace(/^\\\\\?\\(?=[a-z]:)/i, '').replace(/^\\\\\?\\UNC(?=\\)/i, '\\');
}

interface Held extends Pick<DatabaseHandle, 'db' | 'dropped'> {
  /** Releases the folder's lock. Call it once the database is closed. */
  readonly letGo: () => void;
}

async function openFiles(folder: string, wait: boolean): Promise<Held> {
  for (;;) {
    try {
      return await retryWhileHeld(() => openHeld(folder), mayBeScanned);
    } catch (error) {
      const { code, message } = rootCause(error);
      if (!wait || code !== 'LEVEL_LOCKED' || NO_LOCKS.test(message)) throw error;
    }
    await delay(RETRY_MS);
  }
}

/** LevelDB has no code for a sharing violation, and its message is in the language of the user's Windows. */
function mayBeScanned(error: unknown): boolean {
  const { code } = rootCause(error);
  return isHeld(error) || (process.platform === 'win32' && (code === 'LEVEL_IO_ERROR' || code === 'LEVEL_LOCKED'));
}

async function openHeld(folder: string): Promise<Held> {
  const { Level } = await loadLevel();
  const letGo = await holdFolder(folder);
  try {
    // Files come and go while another process starts or writes, so a finding of corruption is confirmed under the lock.
    const { isNew, dropped } = await inspect(folder).catch(() => withLock(folder, () => inspect(folder)));
    const db: Database = new Level<unknown, unknown>(folder, { cacheSize: CACHE_BYTES, createIfMissing: isNew });
    await db.open();
    return { db, dropped, letGo };
  } catch (error) {
    letGo();
    throw error;
  }
}

/** Repairs the files as far as LevelDB can, and opens the database. @throws HearsayError as {@link openDir} */
export function repairFiles(dir: string): Promise<RepairedDatabase> {
  return withStoreErrors(dir, async () => {
    const folder = folderIn(dir);
    const letGo = await holdFolder(folder);
    try {
      const before = new Set(await filesIn(join(folder, 'lost')));
      const { Level } = await loadLevel();
      // The types of `level` lack `repair`, because its browser build has none.
      const { repair } = Level as unknown as { repair(location: string): Promise<void> };
      // Without free space for new tables, a repair would lose the contents of LevelDB's own write-ahead logs.
      await withLock(folder, () => expectFreeSpace(folder).then(() => repair(folder)));
      // Only tables count as lost: LevelDB also moves its log and manifest to `lost`, after reading them.
      const lost = (await filesIn(join(folder, 'lost'))).filter((file) => TABLE.test(file) && !before.has(file));
      const db: Database = new Level<unknown, unknown>(folder, { createIfMissing: false });
      await db.open();
      const kept = lost.length === 0 ? undefined : join(folder, 'lost');
      return { db, lost, kept, release: () => db.close().finally(letGo) };
    } catch (error) {
      letGo();
      throw error;
    }
  });
}

/**
 * Renames the database's folder by appending `suffix`.
 * @returns the new path
 * @throws HearsayError `HEARSAY_LOCKED`, `HEARSAY_STORE_FAILED`
 */
export async function moveAside(dir: string, suffix: string): Promise<string> {
  const kept = join(dir, `${DATABASE_FOLDER}${suffix}`);
  await renameHeld(dir, DATABASE_FOLDER, basename(kept));
  return kept;
}

/** Undoes {@link moveAside}, for when no new database could be created. */
export async function moveBack(dir: string, kept: string): Promise<void> {
  await renameHeld(dir, basename(kept), DATABASE_FOLDER);
}

async function renameHeld(dir: string, from: string, to: string): Promise<void> {
  const folder = folderIn(dir);
  await withStoreErrors(dir, async () => {
    // The new database may have failed before there was a folder.
    await makeDirectory(folder);
    const letGo = await holdFolder(folder);
    try {
      await withLock(folder, async () => {
        if (to === DATABASE_FOLDER) await rm(folder, { recursive: true });
        await rename(join(dir, from), join(dir, to));
      });
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === 'LEVEL_LOCKED') throw cause;
      throw failed(
        dir,
        `The damaged database in ${dir} cannot be moved away (${code}). Move its files yourself.`,
        cause,
      );
    } finally {
      letGo();
    }
  });
}

/** Describes a truncated table, which LevelDB reports like an unreadable disk. `undefined` for any other error. */
export async function findTorn(dir: string, error: unknown): Promise<string | undefined> {
  const [table] = NAMED_TABLE.exec(rootCause(error).message) ?? [];
  if (table === undefined) return undefined;
  const end = await readFile(join(dir, DATABASE_FOLDER, table)).then(
    (bytes) => bytes.subarray(-8).toString('hex'),
    () => TABLE_END,
  );
  return end === TABLE_END ? undefined : `${table} is not whole`;
}

async function inspect(folder: string): Promise<{ readonly isNew: boolean; readonly dropped: string | undefined }> {
  const files = await readdir(folder);
  // LevelDB opens a table at its first read, which is too late to wait for a scanner.
  if (process.platform === 'win32')
    for (const file of files.filter((name) => TABLE.test(name))) await (await open(join(folder, file))).close();
  return { isNew: await checkFiles(folder, files), dropped: await damageInLogs(folder, files) };
}

/** Detects missing files that LevelDB would not notice. @returns whether there is no database yet */
async function checkFiles(folder: string, files: readonly string[]): Promise<boolean> {
  // Without CURRENT, LevelDB starts a new database and deletes the tables of the old one.
  if (!files.includes('CURRENT')) {
    if (files.some((file) => DATA_FILE.test(file))) throw damage('the file CURRENT is missing');
    return true;
  }
  const current = await readFile(join(folder, 'CURRENT'), 'latin1');
  const [manifest] = /^MANIFEST-[0-9]+(?=\n$)/.exec(current) ?? [];
  // CURRENT names LevelDB's manifest file. If it holds no such name, LevelDB itself reports the corruption.
  if (manifest !== undefined && !files.includes(manifest)) throw damage(`the file ${manifest} is missing`);
  // Once a database was opened, it always has a log. Without it, the last writes are lost.
  if (current !== 'MANIFEST-000001\n' && !files.some((file) => file.endsWith('.log')))
    throw damage('the log file is missing');
  return false;
}

/** Call it before the database opens, which deletes the logs. */
async function damageInLogs(folder: string, files: readonly string[]): Promise<string | undefined> {
  for (const file of files.filter((name) => LOG.test(name))) {
    const found = findLogDamage(await readFile(join(folder, file)));
    if (found !== undefined) return `${file}: ${found}`;
  }
  return undefined;
}

async function filesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => []);
}

/** Runs `work`, and converts its errors to a {@link HearsayError}. */
async function withStoreErrors<T>(dir: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const { code, message } = rootCause(error);
    if (!(error instanceof HearsayError) && code !== 'LEVEL_LOCKED' && /permission denied/i.test(message))
      throw failed(
        dir,
        `The database cannot be opened: ${message}. Run as the owner of ${dir}. If root has used it, as with sudo, give its files back with \`chown -R\`.`,
        error,
      );
    if (code !== 'LEVEL_LOCKED') throw storeError(error);
    if (NO_LOCKS.test(message))
      throw failed(dir, `The file system of ${dir} cannot lock files, and a node needs that. Use another disk.`, error);
    const advice =
      message === HELD_HERE
        ? ' That is this process. If a module was reloaded, keep the node and replace the app: see docs/guides/servers.md#hot-reloads in the package.'
        : '';
    throw new HearsayError('HEARSAY_LOCKED', {
      field: 'dir',
      message: `Another node is using the directory ${dir}. \`hearsay status --dir "${dir}"\` shows its process id.${advice}`,
      value: dir,
      cause: error,
    });
  }
}

function failed(dir: string, message: string, cause: unknown): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', { field: 'dir', message, value: dir, cause });
}
