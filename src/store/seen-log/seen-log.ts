/**
 * The seen-log: the durable form of the seen-set, as batches of id records in the database. It is replayed at a start,
 * and truncated at its oldest end.
 */
import { batchesOf, damage, checkedValue, VIEW, type Database } from '../database/abstract-level-operations.ts';
import { isBefore, LOG_END, LOG_START, logKey, logPosition, type LogPosition } from '../database/key-layout.ts';
import type { DiskSpaceReclaimer } from '../database/disk-space-reclaimer.ts';
import type { OpenReads } from '../open-reads.ts';

/** The read-ahead of a scan, in bytes. Our choice: a few full batches. */
const READ_AHEAD_BYTES: number = 1024 * 1024;

/** Reads and truncates the log. Appends go through journal/write-behind.ts, in one batch with all other changes. */
export class SeenLog {
  /** The number of unfinished iterations of {@link entries}. */
  readers = 0;
  readonly reads: OpenReads;
  readonly #db: Database;
  /** The log is empty before this position. A delete from the first key would scan all tombstones again. */
  #start: LogPosition = LOG_START;
  #working: Promise<void> | undefined;
  readonly #space: DiskSpaceReclaimer;
  readonly #failed: () => void;

  /** @param failed called when deleting or merging batches of the seen-log has failed */
  constructor(db: Database, space: DiskSpaceReclaimer, reads: OpenReads, failed: () => void) {
    this.#db = db;
    this.#space = space;
    this.reads = reads;
    this.#failed = failed;
  }

  /** Yields every batch of id records that is in the seen-log now, oldest first. */
  async *entries(): AsyncGenerator<readonly [LogPosition, Uint8Array]> {
    this.readers += 1;
    try {
      for await (const batch of batchesOf(this.#db, { gte: logKey(LOG_START), lt: LOG_END }, READ_AHEAD_BYTES))
        for (const [key, value] of batch) {
          const at = logPosition(key);
          if (at === undefined) throw damage(`a key in the log has ${key.length} bytes`);
          yield [at, checkedValue(key, value, 'a batch of ids')];
        }
    } finally {
      this.readers -= 1;
    }
  }

  /** Deletes the batches before `end`, unless a delete or merge is running. The next call covers what was missed. */
  clearBefore(end: LogPosition): void {
    if (this.#working !== undefined || !isBefore(this.#start, end)) return;
    void this.exclusively(async () => {
      const range = { gte: logKey(this.#start), lt: logKey(end), keyEncoding: VIEW.keyEncoding };
      await this.#db.clear(range);
      this.#start = end;
      this.#space.reclaim(logKey(end));
    });
  }

  /**
   * Runs a delete or a merge after the one in progress.
   * @param work receives the position at which the log begins
   */
  exclusively(work: (start: LogPosition) => Promise<void>): Promise<void> {
    const working = (this.#working ?? Promise.resolve())
      .then(() => work(this.#start))
      .catch(this.#failed)
      .finally(() => {
        if (this.#working === working) this.#working = undefined;
      });
    this.#working = working;
    return working;
  }

  /** Waits for the delete or merge in progress. @throws if its read hangs, and is given up */
  async idle(): Promise<void> {
    if (this.#working !== undefined) await this.reads.track(this.#working);
  }
}
