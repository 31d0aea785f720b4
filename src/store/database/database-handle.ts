/**
 * The handle of an open database, which hides whether it is LevelDB, IndexedDB or a database that the app supplied (the
 * node's option `store`).
 */
import type { Journal } from '../journal/journal-interface.ts';
import type { Database } from './abstract-level-operations.ts';
import type { Finding, Rescue } from './corruption-report.ts';

/**
 * Makes a failed database writable again, or rejects with the reason. A browser may close its database at any time, and
 * LevelDB needs a new log after a failed write. `undefined` for a database that needs no recovery.
 */
export type Recover = (() => Promise<void>) | undefined;

/** The header of a database, as far as the files beside it know it. */
export interface SpareHeader {
  readonly incarnation: Uint8Array | undefined;
  /** At least its first four bytes, which mask the journal's records. */
  readonly secret: Uint8Array | undefined;
}

/** Only for a database whose journal lies outside it, and can outlive it. */
export interface HeaderCopy {
  /** @returns `undefined` if no node has used the folder */
  read(): Promise<SpareHeader | undefined>;
  /** Call it once the database has synced its header. */
  write(incarnation: Uint8Array, secret: Uint8Array): Promise<void>;
}

export interface DatabaseHandle {
  readonly headerCopy?: HeaderCopy;
  readonly db: Database;
  /** Describes the writes that LevelDB's own write-ahead log has lost, if any. */
  readonly dropped: Finding | undefined;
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
export interface RepairedDatabase extends Pick<DatabaseHandle, 'db' | 'release' | 'headerCopy'> {
  /** The names of the tables and logs that were missing, or have lost entries. */
  readonly lost: readonly string[];
  /** The folder that now holds the lost files, if there are any. */
  readonly kept: string | undefined;
}

/** Tells the next start that a repair has not ended, or that nobody has got its report. */
export interface RepairMarker {
  /** What an earlier start has left. */
  read(): Promise<Rescue | 'unfinished' | undefined>;
  set(): Promise<void>;
  finish(rescue: Rescue): Promise<void>;
  clear(): void;
}
