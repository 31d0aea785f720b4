/**
 * Recovers a LevelDB after a failed write, by making it start a new write-ahead log of its own. LevelDB would otherwise
 * append after the torn record, and its recovery may skip everything that follows that record.
 */
import { randomBytes } from 'node:crypto';
import { readFile, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LAST_KEY } from './key-layout.ts';
import { VIEW } from './abstract-level-operations.ts';
import type { Database } from './abstract-level-operations.ts';
import { rm } from '../../base/util/retry-while-held.ts';

/**
 * The free disk space that is required before the database is reopened after a failed write (our choice). On opening,
 * LevelDB turns its write-ahead log into a table of up to 4 MiB, and this is four times that. A trial write of 8 MiB
 * must also succeed.
 */
const MIN_FREE_BYTES: number = 16 * 1024 * 1024;
const TRIAL_BYTES: number = 8 * 1024 * 1024;
const TRIAL_FILE = 'hearsay-trial';
/**
 * The options for reopening LevelDB. By default, it would create an empty database if its folder were briefly
 * unreachable.
 */
const NOT_NEW = { createIfMissing: false } as const;

/**
 * Checks that a folder has the space that LevelDB needs to start a new write-ahead log. If LevelDB fails while
 * switching logs, it rejects all further writes.
 * @throws the system's error
 */
export async function expectFreeSpace(folder: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize < MIN_FREE_BYTES) throw new Error(`no space left on device: ${bavail * bsize} bytes`);
  // `statfs` does not reflect quotas or a failing disk, so a trial write follows.
  const trial = join(folder, TRIAL_FILE);
  await writeFile(trial, randomBytes(TRIAL_BYTES), { mode: 0o600, flush: true }).finally(() =>
    rm(trial, { force: true }),
  );
}

/** Closes and reopens the LevelDB of a node's directory after a failed write, so that it accepts writes again. */
export class Reopener {
  readonly #db: Database;
  readonly #folder: string;
  /**
   * The content of LevelDB's file CURRENT when this node closed the database. Every opening changes that file, so a
   * difference reveals that another process has used the database meanwhile.
   */
  #left = '';
  /**
   * Set while the database is being reopened. LevelDB's file lock is released meanwhile, so another process could take
   * the folder, and nothing may be written. The promise resolves when this node holds the lock again, and rejects if it
   * cannot.
   */
  absence: Promise<void> | undefined;

  constructor(db: Database, folder: string) {
    this.#db = db;
    this.#folder = folder;
  }

  run(): Promise<void> {
    const run = this.#run();
    const over = (): void => {
      if (this.#db.status === 'open') this.absence = undefined;
    };
    this.absence = run;
    run.then(over, over);
    return run;
  }

  async #run(): Promise<void> {
    // Check for free space before closing the database, so that it stays open for reading while the disk is full.
    await expectFreeSpace(this.#folder);
    const current = await readFile(join(this.#folder, 'CURRENT'), 'latin1');
    if (this.#db.status === 'open') {
      this.#left = current;
      await this.#db.close();
    } else if (current !== this.#left) {
      throw new Error('another node has used the directory meanwhile, so this one has to be started again');
    }
    await this.#db.open(NOT_NEW);
  }
}

/** Members of `classic-level` that are not part of `abstract-level`. */
interface ClassicLevel {
  readonly location: string;
  compactRange(start: Uint8Array, end: Uint8Array, options: { readonly keyEncoding: 'view' }): Promise<void>;
}

/**
 * Returns a function that makes a LevelDB which the app supplied safe to write again after a failed write, by making it
 * start a new write-ahead log.
 * @param db the root database, not a sublevel
 * @param isOurs whether the node uses the whole database, and so may reopen it
 * @returns `undefined` for databases other than LevelDB, which need no recovery
 */
export function recoveryOf(db: Database, isOurs: boolean): (() => Promise<void>) | undefined {
  const { compactRange } = db.supports.additionalMethods;
  if (compactRange !== true) return undefined;
  const level = db as unknown as ClassicLevel;
  const { keyEncoding } = VIEW;
  return async () => {
    await expectFreeSpace(level.location);
    // Any `compactRange` first flushes the memtable, which starts a new write-ahead log. The range given here has no
    // keys, so nothing else is compacted.
    await level.compactRange(LAST_KEY, LAST_KEY, { keyEncoding });
    // If LevelDB has once failed to write its in-memory table to a full disk, it rejects all writes until it is
    // reopened. So try a harmless write, the deletion of an unused key, to find out whether the database must be
    // reopened.
    await db.del<Uint8Array>(LAST_KEY, { keyEncoding }).catch(async (error: unknown) => {
      if (!isOurs) throw error;
      await db.close();
      await db.open(NOT_NEW);
    });
  };
}
