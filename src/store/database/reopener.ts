/**
 * Recovers a LevelDB after a failed write, by making it start a new write-ahead log of its own. LevelDB would otherwise
 * append after the torn record, and its recovery may skip everything that follows that record.
 */
import { randomBytes } from 'node:crypto';
import { readFile, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LAST_KEY } from './key-layout.ts';
import { VIEW, type Database } from './abstract-level-operations.ts';
import { rm } from '../../base/util/retry-while-held.ts';

/**
 * The free space that recovery requires, since the current log becomes a table of 4 MiB. Our choice: four times that
 * must be free, and a trial write of twice that must succeed.
 */
const MIN_FREE_BYTES: number = 16 * 1024 * 1024;
const TRIAL_BYTES: number = 8 * 1024 * 1024;
const TRIAL_FILE = 'hearsay-trial';
/** Without this option, LevelDB would replace a database that is briefly unreachable with an empty one. */
const NOT_NEW = { createIfMissing: false } as const;

/**
 * Checks that a folder has space for a new log. If LevelDB fails while switching logs, it rejects all further writes.
 * @throws the system's error
 */
export async function expectFreeSpace(folder: string): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(folder);
  // A very small volume never has that much, and must recover too.
  if (bavail * bsize < MIN_FREE_BYTES && bavail <= blocks / 2)
    throw new Error(`no space left on device: ${bavail * bsize} bytes`);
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
  /** The content of CURRENT when this node closed the database. It changes whenever a process opens the database. */
  #left = '';
  /**
   * Set while the lock is released, so that another process may take the folder. Resolves when this node holds the
   * folder again, and rejects if it cannot. Nothing may be written in between.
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
 * Returns a function that starts a new log in a database that the caller opened.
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
    // Any `compactRange` first flushes the memtable, which starts a new log. This range has no keys.
    await level.compactRange(LAST_KEY, LAST_KEY, { keyEncoding });
    // If a flush has failed on a full disk, LevelDB rejects writes until it is reopened. This write detects that.
    await db.del<Uint8Array>(LAST_KEY, { keyEncoding }).catch(async (error: unknown) => {
      if (!isOurs) throw error;
      await db.close();
      await db.open(NOT_NEW);
    });
  };
}
