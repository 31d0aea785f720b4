/**
 * The database of a node in a browser: `dir` names a place in the IndexedDB of the page's origin. The same names as in
 * level-folder.ts.
 */
import { HearsayError } from '../../base/errors.ts';
import { restoreSeed } from '../../base/platform/browser.ts';
import { IndexedDbLevel } from '../../base/platform/indexed-db-level.ts';
import { JournalLevel } from '../journal/journal-level.ts';
import { rootCause, VIEW } from './database.ts';
import type { Database } from './database.ts';
import type { DatabaseHandle, RepairedDatabase } from './database-handle.ts';
import { lockForTab } from './tab-lock.ts';

/** @param wait whether to wait until the place is free @throws HearsayError `HEARSAY_LOCKED`, `HEARSAY_STORE_FAILED` */
export async function openDir(dir: string, wait: boolean): Promise<DatabaseHandle> {
  const place = new LockedDatabase(dir);
  try {
    await place.open(wait);
  } catch (error) {
    throw error instanceof HearsayError ? error : refused(dir, error);
  }
  const { db } = place;
  return {
    db,
    dropped: undefined,
    makeJournal: (keptBytes, isSynced, secret, recover) => {
      if (isSynced)
        throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
          field: 'durability',
          message: 'A browser decides itself when it writes to the disk. Leave out `durability`.',
        });
      return new JournalLevel(db, keptBytes, isSynced, secret, recover);
    },
    recover: () => place.reopen(),
    release: () => place.close(),
  };
}

/** A database and its lock. */
class LockedDatabase {
  readonly #dir: string;
  #unlock: () => void = () => undefined;
  /** Another tab may have the place now. */
  #isLost = false;
  db!: Database;

  constructor(dir: string) {
    this.#dir = dir;
  }

  async open(wait: boolean): Promise<void> {
    const dir = this.#dir;
    const unlock = await lockForTab(dir, wait, () => this.#lose());
    if (unlock === undefined) {
      throw new HearsayError('HEARSAY_LOCKED', {
        field: 'dir',
        message: `Another tab is using ${dir}. Close it, or give \`wait: true\` to take over when it closes.`,
        value: dir,
      });
    }
    this.#unlock = unlock;
    try {
      this.db = await open(dir);
    } catch (error) {
      unlock();
      throw error;
    }
  }

  /** A browser closes the databases of a page in the background, or whose data the user deletes. */
  async reopen(): Promise<void> {
    if (this.#isLost) throw new Error('another tab may have taken over. Reload this page');
    if (this.db.status === 'open') await this.db.close();
    await this.db.open();
    await restoreSeed(this.#dir);
  }

  close(): Promise<void> {
    return this.db.close().finally(this.#unlock);
  }

  #lose(): void {
    this.#isLost = true;
    void this.db.close();
  }
}

function refused(dir: string, cause: unknown): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'dir',
    message: `The browser does not let this page store ${dir}: ${rootCause(cause).message}`,
    value: dir,
    cause,
  });
}

/** A browser's databases need nothing while they are open. */
export function recoveryOf(_db: Database, _isOurs: boolean): undefined {
  return undefined;
}

/** The browser repairs its own files. */
export async function repairFiles(dir: string): Promise<RepairedDatabase> {
  return { ...(await openDir(dir, false)), lost: [], kept: undefined };
}

/** Copies the database, since IndexedDB cannot rename one, and empties it. @returns the name of the copy */
export async function moveAside(dir: string, suffix: string): Promise<string> {
  const kept = dir + suffix;
  const { db, release } = await openDir(dir, false);
  const copy = await open(kept);
  await copyAll(db, copy);
  await copy.close();
  await db.clear();
  await release();
  return kept;
}

/** The reverse of {@link moveAside}. */
export async function moveBack(dir: string, kept: string): Promise<void> {
  const copy = await open(kept);
  const { db, release } = await openDir(dir, false);
  await db.clear();
  await copyAll(copy, db);
  await copy.close();
  await release();
}

/** The browser looks after its files. */
export function findTorn(_dir: string, _error: unknown): Promise<string | undefined> {
  return Promise.resolve(undefined);
}

async function copyAll(from: Database, to: Database): Promise<void> {
  for await (const [key, value] of from.iterator<Uint8Array, Uint8Array>(VIEW))
    await to.put<Uint8Array, Uint8Array>(key, value, VIEW);
}

async function open(dir: string): Promise<Database> {
  const db = new IndexedDbLevel(dir, { prefix: 'hearsay/' }) as unknown as Database;
  await db.open();
  return db;
}
