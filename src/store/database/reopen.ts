/**
 * Makes a LevelDB write again after a failed write. LevelDB itself would go on behind the broken record in its log,
 * and its reader may skip what comes there.
 */
import { randomBytes } from 'node:crypto';
import { readFile, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LAST_KEY } from './key-layout.ts';
import { VIEW } from './database.ts';
import type { Database } from './database.ts';

/**
 * Free space that a new log needs, since the old one becomes a table of 4 MiB. Our choice: four times that, and twice
 * that to try it.
 */
const MIN_FREE_BYTES: number = 16 * 1024 * 1024;
const TRIAL_BYTES: number = 8 * 1024 * 1024;
const TRIAL_FILE = 'hearsay-trial';
/** Otherwise LevelDB replaces a database that it cannot see for a moment. */
const NOT_NEW = { createIfMissing: false } as const;

/**
 * Tries whether a folder takes enough for a new log. LevelDB takes nothing more after a failure there.
 * @throws the system's error
 */
export async function expectFreeSpace(folder: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize < MIN_FREE_BYTES) throw new Error(`no space left on device: ${bavail * bsize} bytes`);
  // The system's number may leave out a quota, or a disk that fails.
  const trial = join(folder, TRIAL_FILE);
  await writeFile(trial, randomBytes(TRIAL_BYTES), { mode: 0o600, flush: true }).finally(() =>
    rm(trial, { force: true }),
  );
}

/** Reopens the database of a directory. */
export class Reopener {
  readonly #db: Database;
  readonly #folder: string;
  /** The file CURRENT as we left it. It is another one whenever somebody has opened the database. */
  #left = '';
  /**
   * Set while another process may take the folder. It resolves when the folder is ours again, and rejects if it is not.
   * Nothing may be written in between.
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
    // While the disk is full, the database stays open for reading.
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

/** `classic-level` has these, which `abstract-level` does not ask for. */
interface ClassicLevel {
  readonly location: string;
  compactRange(start: Uint8Array, end: Uint8Array, options: { readonly keyEncoding: 'view' }): Promise<void>;
}

/**
 * Begins a new log in a database that the caller opened.
 * @param db not a sublevel
 * @param isOurs whether the node has all of it, so that it may be reopened
 * @returns `undefined` for other databases than LevelDB, which need nothing
 */
export function recoveryOf(db: Database, isOurs: boolean): (() => Promise<void>) | undefined {
  const { compactRange } = db.supports.additionalMethods;
  if (compactRange !== true) return undefined;
  const level = db as unknown as ClassicLevel;
  const { keyEncoding } = VIEW;
  return async () => {
    await expectFreeSpace(level.location);
    // Whatever the range is, LevelDB first writes its memory to a table. There are no keys in this one.
    await level.compactRange(LAST_KEY, LAST_KEY, { keyEncoding });
    // If that failed before, on a full disk, LevelDB takes nothing until it is reopened. This write tells.
    await db.del<Uint8Array>(LAST_KEY, { keyEncoding }).catch(async (error: unknown) => {
      if (!isOurs) throw error;
      await db.close();
      await db.open(NOT_NEW);
    });
  };
}
