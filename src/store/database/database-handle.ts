/**
 * The handle of an open database, which hides whether it is LevelDB, IndexedDB or a database that the app supplied (the
 * node's option `store`).
 */
import type { Journal } from '../journal/journal-interface.ts';
import type { Database } from './abstract-level-operations.ts';

/**
 * Makes a failed database writable again, or rejects with the reason. A browser may close its database at any time, and
 * LevelDB needs a new log after a failed write. `undefined` for a database that needs no recovery.
 */
export type Recover = (() => Promise<void>) | undefined;

export interface DatabaseHandle {
  readonly db: Database;
  /** Describes the unreadable entries that LevelDB dropped from its own write-ahead log while opening, if any. */
  readonly dropped: string | undefined;
  /**
   * Creates the journal that belongs to this database.
   * @param keptBytes the minimum size of the newest records that the journal retains
   * @param isSynced whether records survive a power cut
   * @param secret masks the record headers, so that a peer cannot forge a record inside a rumor
   * @param recover used by a journal that is stored inside the database
   */
  readonly makeJournal: (keptBytes: number, isSynced: boolean, secret: number, recover: Recover) => Journal;
  readonly recover: Recover;
  /** Closes the database, unless the app supplied it (the node's option `store`), in which case the app closes it. */
  readonly release: () => Promise<void>;
}

/** A database whose files were repaired. */
export interface RepairedDatabase extends Pick<DatabaseHandle, 'db' | 'release'> {
  /** The names of the data files (SSTables) that LevelDB removed from the corrupt database while repairing it. */
  readonly lost: readonly string[];
  /** The folder that now holds the lost files, if there are any. */
  readonly kept: string | undefined;
}
