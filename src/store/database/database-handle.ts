/** A database that is open, and what the store must know about where it is. */
import type { Journal } from '../journal/journal.ts';
import type { Database } from './database.ts';

/**
 * Makes a database that failed work again: a browser may close it at any time, and LevelDB needs a new log after a
 * failed write. Otherwise it throws why. `undefined` for a database that needs nothing.
 */
export type Recover = (() => Promise<void>) | undefined;

export interface DatabaseHandle {
  readonly db: Database;
  /** LevelDB's message about entries of its log that it could not read and left out. */
  readonly dropped: string | undefined;
  /**
   * @param keptBytes how much of the latest records stays, at least
   * @param isSynced whether records survive a power cut
   * @param secret see journal/record.ts
   * @param recover for a journal in the database, the same as below
   */
  readonly makeJournal: (keptBytes: number, isSynced: boolean, secret: number, recover: Recover) => Journal;
  readonly recover: Recover;
  /** Closes the database, unless the caller opened it. */
  readonly release: () => Promise<void>;
}

/** A database whose files were repaired. */
export interface RepairedDatabase extends Pick<DatabaseHandle, 'db' | 'release'> {
  /** Files that are no longer part of it. */
  readonly lost: readonly string[];
  /** Where they are now, if there are any. */
  readonly kept: string | undefined;
}
