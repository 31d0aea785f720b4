/**
 * Reclaims the disk space of deleted entries by manual compaction. LevelDB compacts tables when new keys fall between
 * existing ones. The keys of the journal and of the seen-log only rise, so their tables would otherwise stay forever.
 */
import { VIEW } from './abstract-level-operations.ts';
import type { Database } from './abstract-level-operations.ts';

/** Methods of `classic-level` that are not part of `abstract-level`. */
interface CompactableDatabase {
  approximateSize(start: Uint8Array, end: Uint8Array, options: typeof KEYS): Promise<number>;
  compactRange(start: Uint8Array, end: Uint8Array, options: typeof KEYS): Promise<void>;
}

export const KEYS: { readonly keyEncoding: 'view' } = { keyEncoding: VIEW.keyEncoding };
/**
 * The least reclaimable size that justifies a compaction (our choice). It equals the size of LevelDB's memtable. A
 * higher threshold saves no work, and makes closing wait longer for a running compaction (measured on a busy disk: up
 * to 2 s for 4 MiB, up to 13 s for 16 MiB).
 */
export const WORTHWHILE_BYTES: number = 4 * 1024 * 1024;

/** Returns the database's compaction methods, or `undefined` for sublevels and databases other than LevelDB. */
export function compactable(db: Database): CompactableDatabase | undefined {
  const { approximateSize, compactRange } = db.supports.additionalMethods;
  return approximateSize === true && compactRange === true ? (db as unknown as CompactableDatabase) : undefined;
}

/**
 * Frees disk space after the oldest entries of the journal or the seen-log have been deleted from the database, by
 * asking LevelDB to compact the range of keys that held them.
 */
export class DiskSpaceReclaimer {
  readonly #db: CompactableDatabase | undefined;
  readonly #start: Uint8Array;
  /**
   * The database key before which the next LevelDB compaction will free the disk space of deleted entries. `undefined`
   * if no compaction is waiting to start.
   */
  #waiting: Uint8Array | undefined;
  /** Bytes that the last compaction could not free, because an open iterator still reads them. */
  #pinned = 0;
  #running: Promise<void> | undefined;

  /**
   * @param start the lowest database key that the log can have (the journal or the seen-log, whichever this object
   *   reclaims disk space for). Each compaction begins at this key
   */
  constructor(db: Database, start: Uint8Array) {
    this.#db = compactable(db);
    this.#start = start;
  }

  /** Schedules a compaction. Call it after deleting everything before the key `end`. One compaction runs at a time. */
  reclaim(end: Uint8Array): void {
    if (this.#db === undefined) return;
    this.#waiting = end;
    this.#running ??= this.#run(this.#db);
  }

  /**
   * Cancels any database compaction that is scheduled but has not started. If one is already running, this resolves
   * when it has finished, since LevelDB cannot interrupt it.
   */
  async stop(): Promise<void> {
    this.#waiting = undefined;
    await this.#running;
  }

  async #run(db: CompactableDatabase): Promise<void> {
    for (let end = this.#waiting; end !== undefined; end = this.#waiting) {
      this.#waiting = undefined;
      // A failed compaction costs disk space, not data. The next call of `reclaim` tries again.
      await this.#compact(db, end).catch(() => undefined);
    }
    this.#running = undefined;
  }

  async #compact(db: CompactableDatabase, end: Uint8Array): Promise<void> {
    const range = [this.#start, end, KEYS] as const;
    // Compact only if the deleted range is large enough. The threshold rises by twice the bytes that the last
    // compaction could not free, or else every delete would trigger another futile compaction of those bytes.
    if ((await db.approximateSize(...range)) < WORTHWHILE_BYTES + 2 * this.#pinned) return;
    await db.compactRange(...range);
    this.#pinned = await db.approximateSize(...range);
  }
}
