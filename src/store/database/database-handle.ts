/**
 * The handle of an open database, which hides whether it is LevelDB, IndexedDB or a database that the app supplied (the
 * node's option `store`).
 */
import type { Journal } from '../journal/journal-interface.ts';
import type { Database } from './abstract-level-operations.ts';

/**
 * Makes a failed database writable again, or rejects with the reason. A browser may close its database at any time, and
 * LevelDB must start a new write-ahead log of its own after a failed write. `undefined` for a database that needs no
 * recovery.
 */
export type Recover = (() => Promise<void>) | undefined;

export interface DatabaseHandle {
  readonly db: Database;
  /** Describes the unreadable entries that LevelDB dropped from its own write-ahead log while opening, if any. */
  readonly dropped: string | undefined;
  /**
   * Creates the journal that belongs to this database.
   * @param keptBytes the journal retains at least this many bytes of its newest records
   * @param isSynced whether records are synced to disk, so that they survive a power cut
   * @param secret a number that only this node knows, which is XORed into each record's header. After corrupt bytes,
   *   the journal is scanned for the next valid header. Without the secret, a peer could send a rumor containing bytes
   *   that this scan would mistake for a record
   * @param recover makes the database writable after a failure. Only a journal that is stored inside the database calls
   *   this function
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
  /**
   * The folder to which LevelDB's repair of a corrupt database moved the table files (SSTables) that it discarded.
   * `undefined` if it discarded none.
   */
  readonly kept: string | undefined;
}
