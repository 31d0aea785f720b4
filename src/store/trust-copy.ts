/** The interface of the second copy of a node's trust. Types only. */
import type { Operation } from './database/abstract-level-operations.ts';

/** Puts, by `nameOf` their keys. Each value has its checksum. */
export type TrustEntries = ReadonlyMap<string, Operation>;

/** The trust that a start has found in the database and the journal. */
export interface LoadedTrust {
  readonly incarnation: string;
  readonly entries: TrustEntries;
  /** The position of the last replayed record that changed each key. */
  readonly replayedAt: ReadonlyMap<string, number>;
  /** The journal's end. */
  readonly end: number;
  /** Whether no agent has run on this database. */
  readonly isEmpty: boolean;
  /** Whether this start has repaired the database or the journal, or set them aside. */
  readonly wasDamaged: boolean;
}

export interface TrustRecovery {
  /** The changes that bring the database back to the copy on disk. */
  readonly repairs: readonly Operation[];
  /** Whether trust may be wider than the user left it, in spite of them. */
  readonly isLost: boolean;
}

/** The second copy on disk: trust-file.ts. It fails no write, and is then absent rather than stale. */
export interface TrustCopy {
  recover(loaded: LoadedTrust): TrustRecovery;
  /**
   * Follows the journal, which is synced up to `end`. Calls must not overlap.
   * @returns `undefined` if there is no sync to wait for
   */
  write(changes: readonly Operation[], all: TrustEntries, end: number): Promise<void> | undefined;
  close(all: TrustEntries, end: number): Promise<void> | undefined;
}
