/**
 * The handle of an open database, which hides whether it is LevelDB, IndexedDB or a database that the app supplied (the
 * node's option `store`).
 */
import type { Journal } from '../journal/journal-interface.ts';
import type { Database } from './level-helpers.ts';

/**
 * Makes a failed database writable again, or rejects with the reason. A browser may close its database at any time, and
 * LevelDB must start a new write-ahead log of its own after a failed write. `undefined` for a database that needs no
 * recovery.
 */
export type Recover = (() => Promise<void>) | undefined;

export interface DatabaseHandle {
  readonly db: Database;
  /** LevelDB's message about unreadable entries that it dropped from its own write-ahead log while opening, if any. */
  readonly dropped: string | undefined;
  /**
   * Creates the journal that belongs to this database.
   * @param keptBytes the minimum size of the newest records that the journal retains
   * @param isSynced whether records survive a power cut
   * @param secret is XORed into each record's header, so that a peer cannot forge a record inside a rumor
   * @param recover makes the database writable after a failure. Only a journal that is stored inside the database uses
   *   it
   */
  readonly makeJournal: (keptBytes: number, isSynced: boolean, secret: number, recover: Recover) => Journal;
  readonly recover: Recover;
  /** Closes the database, unless the app supplied it (the node's option `store`), in which case the app closes it. */
  readonly release: () => Promise<void>;
}

/** A database whose files were repaired. */
export interface RepairedDatabase extends Pick<DatabaseHandle, 'db' | 'release'> {
  /** The table files that the repair removed from the database. */
  readonly lost: readonly string[];
  /** The folder to which the repair moved the table files that it removed from the database, if there are any. */
  readonly kept: string | undefined;
}
