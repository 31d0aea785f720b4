/**
 * The database backend for Node: opens and repairs the LevelDB in a node's directory, and renames one that is beyond
 * repair. `#database` in package.json picks this file on Node and indexed-db.ts elsewhere.
 */
import { chmod, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { makeDirectory } from '../../base/util/mkdir.ts';
import { isHeld, rename, retryWhileHeld, rm } from '../../base/util/retry-while-held.ts';
import { HearsayError } from '../../base/errors.ts';
import { JournalFile } from '../journal/journal-file.ts';
import { JOURNAL_PREFIX } from '../journal/segment-files.ts';
import { DATABASE_FOLDER, rootCause, storeError, type Database } from './abstract-level-operations.ts';
import { joined, type Finding } from './corruption-report.ts';
import { compactable, KEYS } from './disk-space-reclaimer.ts';
import { HELD_HERE, holdFolder, withLock } from './folder-lock.ts';
import type { DatabaseHandle, RepairedDatabase } from './database-handle.ts';
import { HeaderFile } from './header-file.ts';
import { LAST_KEY } from './key-layout.ts';
import { findDamagedLogs, noteClosedLog, repairSafely, verifyFiles, type DamagedLog } from './leveldb-files.ts';
import { loadLevel } from './leveldb-module-loader.ts';
import { keepLost } from './lost-folder.ts';
import { expectFreeSpace, Reopener } from './reopener.ts';

export { openTrustCopy } from '../trust-file.ts';
export { recoveryOf } from './reopener.ts';
export { repairMarkerIn } from './repair-marker.ts';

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
    const headerCopy = new HeaderFile(folder);
    const close = async (): Promise<void> => {
      await db.close();
      // Without the note, the next start only takes a short log for a torn one.
      if (headerCopy.isWritten) await noteClosedLog(folder).catch(() => undefined);
    };
    return {
      db,
      dropped,
      headerCopy,
      makeJournal: (keptBytes, isSynced, secret) => new JournalFile(folder, keptBytes, isSynced, secret, reopener),
      recover: () => reopener.run(),
      release: () => close().finally(letGo),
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
    const { isNew, logs } = await inspect(folder).catch(() => withLock(folder, () => inspect(folder)));
    const db: Database = new Level<unknown, unknown>(folder, { cacheSize: CACHE_BYTES, createIfMissing: isNew });
    await db.open();
    return { db, dropped: await keepLogs(folder, logs), letGo };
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
      const { Level } = await loadLevel();
      // The types of `level` lack `repair`, because its browser build has none.
      const { repair } = Level as unknown as { repair(location: string): Promise<void> };
      // Without free space for new tables, a repair would lose the contents of LevelDB's own write-ahead logs.
      const { lost, kept } = await withLock(folder, async () => {
        await expectFreeSpace(folder);
        return repairSafely(folder, () => repair(folder));
      });
      const db: Database = new Level<unknown, unknown>(folder, { createIfMissing: false });
      await db.open();
      const release = (): Promise<void> => db.close().finally(letGo);
      // A repair puts all tables on one level, where a read takes the highest file number for the newest value.
      await compactable(db)?.compactRange(Uint8Array.of(0), LAST_KEY, KEYS);
      return { db, lost, kept, headerCopy: new HeaderFile(folder), release };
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

async function inspect(folder: string): Promise<{ readonly isNew: boolean; readonly logs: readonly DamagedLog[] }> {
  return { isNew: await verifyFiles(folder), logs: await findDamagedLogs(folder) };
}

/** Call it once the database is open: only then is it certain that no other process was writing these logs. */
async function keepLogs(folder: string, logs: readonly DamagedLog[]): Promise<Finding | undefined> {
  const findings: Finding[] = [];
  for (const { name, bytes, found } of logs) {
    // LevelDB has deleted the log, so a failure here must not cost the replay and the report.
    const kept = await keepLost(folder, `${name}.damaged`, bytes).catch(() => undefined);
    findings.push({ found, lost: ['perhaps some of the last commits'], kept });
  }
  return findings.length === 0 ? undefined : joined(findings, 'repaired');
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
