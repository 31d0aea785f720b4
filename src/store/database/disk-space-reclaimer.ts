/**
 * Reclaims the disk space of deleted entries by manual compaction. LevelDB compacts tables when new keys fall between
 * existing ones. The keys of the journal and of the seen-log only rise, so their tables would otherwise stay forever.
 */
import { VIEW, type Database } from './abstract-level-operations.ts';

/** Methods of `classic-level` that are not part of `abstract-level`. */
export interface CompactableDatabase {
  approximateSize(start: Uint8Array, end: Uint8Array, options: typeof KEYS): Promise<number>;
  compactRange(start: Uint8Array, end: Uint8Array, options: typeof KEYS): Promise<void>;
}

export const KEYS: { readonly keyEncoding: 'view' } = { keyEncoding: VIEW.keyEncoding };
/**
 * The least size worth a compaction (our choice: LevelDB's memtable). More saves no work, and delays closing: on a busy
 * disk, up to 2 s for 4 MiB, and 13 s for 16 MiB.
 */
export const WORTHWHILE_BYTES: number = 4 * 1024 * 1024;

/** Returns the database's compaction methods, or `undefined` for sublevels and databases other than LevelDB. */
export function compactable(db: Database): CompactableDatabase | undefined {
  const { approximateSize, compactRange } = db.supports.additionalMethods;
  return approximateSize === true && compactRange === true ? (db as unknown as CompactableDatabase) : undefined;
}

/** Compacts the deleted prefix of an append-only key range in the database: the journal or the seen-log. */
export class DiskSpaceReclaimer {
  readonly #db: CompactableDatabase | undefined;
  readonly #start: Uint8Array;
  /** The end of the range that is waiting for compaction. */
  #waiting: Uint8Array | undefined;
  /** Bytes that the last compaction could not free, because an open iterator still reads them. */
  #pinned = 0;
  #running: Promise<void> | undefined;

  /** @param start the first key that the log can have */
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

  /** Cancels the waiting compaction. Resolves when the running one is over, since LevelDB cannot interrupt it. */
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
    // The threshold includes twice the bytes that the last compaction left, or every delete would compact them again.
    if ((await db.approximateSize(...range)) < WORTHWHILE_BYTES + 2 * this.#pinned) return;
    await db.compactRange(...range);
    this.#pinned = await db.approximateSize(...range);
  }
}
