/**
 * Keeps the log of ids short: deletes entries that are old or no longer needed, and merges the records of an id. Small
 * gains wait for more.
 */
import { unref } from '#platform';
import { lazily } from '../../base/util/lazy-import.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { readChecked } from '../database/database.ts';
import type { Database } from '../database/database.ts';
import { BUCKET_MS, bucketOf, isBefore, LOG_START, valueKey } from '../database/key-layout.ts';
import type { LogPosition } from '../database/key-layout.ts';
import type { SeenSet } from '../seen/seen-set.ts';
import { TruncationPoints } from './truncation-points.ts';
import type { SeenLog } from './seen-log.ts';
import type { Sequence } from './sequence.ts';

const loadMerging = /* @__PURE__ */ lazily(() => import('./merging.ts'));

/** Our choice: often enough for buckets of six hours. */
const EXPIRY_INTERVAL_MS: number = 60 * 60 * 1000;
/** How much longer than its limit a log may be. Our choice: 1.6 % more disk, few deletes. */
const SLACK = 1 / 64;
/**
 * New id records that are merged at once. Our choice: slightly more than a full batch. Merging 800,000 at once took 200
 * MiB of RAM on five nodes, and 20 MiB stayed.
 */
const MERGE_EVERY = 8_192;
/** Our choice: two such batches make a full one at most. */
const LARGE_BATCH: number = MERGE_EVERY / 2;
/**
 * Records for each id that may be remembered. With more, the whole log of ids is merged. Our choice: an id needs two,
 * so twice that.
 */
const MAX_RECORDS_PER_ID = 4;
/** Key of the node-wide value that holds the {@link CompactionState}, 4 bytes each. */
const STATE_KEY = '~store';
const STATE_BYTES = 8;

/** Written every hour and at closing, for the next start. */
export interface CompactionState {
  /** Ids expire by this time, in buckets. */
  readonly expiryBucket: number;
  /** How many ids were remembered. */
  readonly ids: number;
}

/** @returns `undefined` for a new database @throws HearsayError `HEARSAY_STORE_DAMAGED`, and errors of the database */
export async function readCompactionState(db: Database): Promise<CompactionState | undefined> {
  const value = await readChecked(db, valueKey(STATE_KEY), 'a value of the node');
  if (value?.length !== STATE_BYTES) return undefined;
  const view = new DataView(value.buffer, value.byteOffset, value.byteLength);
  return { expiryBucket: view.getUint32(0), ids: view.getUint32(4) };
}

export interface SeenLogCompactionPort {
  readonly db: Database;
  readonly log: SeenLog;
  readonly seen: SeenSet;
  readonly sequence: Sequence;
  readonly limits: NodeLimits;
  readonly now: () => number;
  /** Sets a node-wide value. */
  put(key: string, value: Uint8Array): void;
}

export class Compaction {
  readonly #port: SeenLogCompactionPort;
  /**
   * The system's clock may be wrong by a day and be corrected later, but forgotten ids do not come back. So this one
   * goes on by at most one bucket an hour, and one at each start. It never goes back.
   */
  #expiryBucket: number;
  readonly #truncationPoints: TruncationPoints;
  /** The log is needed from here on. */
  #idsFrom = LOG_START;
  /** The log is merged up to here. */
  #mergedTo = LOG_START;
  /** Records in the log. */
  #records = 0;
  /** Records written since the last merge. */
  #unmerged = 0;
  #merging = false;
  #expiry: ReturnType<typeof setTimeout> | undefined;

  constructor(port: SeenLogCompactionPort, state: CompactionState | undefined) {
    this.#port = port;
    this.#expiryBucket = state?.expiryBucket ?? bucketOf(port.now());
    this.#truncationPoints = new TruncationPoints(Math.ceil(port.limits.maxSeen * SLACK));
  }

  /** Counts id records that were read or written. */
  added(records: number): void {
    this.#records += records;
    this.#unmerged += records;
    this.#truncationPoints.note(this.#port.seen.added, this.#port.sequence.next);
  }

  /** Call it once the log is read. It expires entries now and every hour, until {@link stop}. */
  start(): void {
    this.#unmerged = 0;
    this.#expire();
    this.#expiry = unref(setInterval(() => this.#runHourly(), EXPIRY_INTERVAL_MS));
  }

  stop(): void {
    clearInterval(this.#expiry);
  }

  saveState(): void {
    const state = new Uint8Array(STATE_BYTES);
    const view = new DataView(state.buffer);
    view.setUint32(0, this.#expiryBucket);
    view.setUint32(4, this.#port.seen.size);
    this.#port.put(STATE_KEY, state);
  }

  /** Call it once a batch is on disk. @param records id records in the batch */
  committed(records: number): void {
    this.added(records);
    this.#truncate();
    // A large batch stays as it is, unless others wait for a merge.
    if (records === this.#unmerged && records >= LARGE_BATCH && !this.#isLong && !this.#merging) {
      this.#unmerged = 0;
      this.#mergedTo = this.#port.sequence.next;
    }
    if (this.#unmerged >= MERGE_EVERY || this.#isLong) this.#merge(this.#port.sequence.next);
  }

  /** Deletes from disk what is no longer in RAM. */
  #truncate(): void {
    const { log, seen } = this.#port;
    const reached = this.#truncationPoints.takeReached(seen.dropped);
    if (reached !== undefined && isBefore(this.#idsFrom, reached)) this.#idsFrom = reached;
    log.clearBefore(this.#idsFrom);
  }

  #expire(): void {
    const { seen, limits, now } = this.#port;
    if (bucketOf(now()) > this.#expiryBucket) this.#expiryBucket += 1;
    const expiryMs = this.#expiryBucket * BUCKET_MS;
    const expired: LogPosition = { bucket: bucketOf(expiryMs - limits.seenRetentionMs), sequence: 0 };
    seen.expireBefore(expired.bucket);
    if (isBefore(this.#idsFrom, expired)) this.#idsFrom = expired;
    this.#truncate();
  }

  #runHourly(): void {
    this.#expire();
    this.saveState();
    this.#merge({ bucket: this.#port.sequence.next.bucket, sequence: 0 });
  }

  get #isLong(): boolean {
    return this.#records > MAX_RECORDS_PER_ID * this.#port.limits.maxSeen;
  }

  /** Merges the new batches, or the whole log if it is too long. */
  #merge(before: LogPosition): void {
    const from = this.#isLong ? LOG_START : this.#mergedTo;
    if (this.#merging || !isBefore(from, before)) return;
    this.#merging = true;
    const { db, log, seen } = this.#port;
    // Even if the merge fails, so that it is not repeated at once.
    this.#unmerged = 0;
    const work = async (start: LogPosition): Promise<void> => {
      // Without the code, the log stays as it is until the next merge.
      const code = await loadMerging().catch(() => undefined);
      if (code === undefined) return;
      this.#records -= await code.mergeIds(db, isBefore(start, from) ? from : start, before, (bytes, at) =>
        seen.hasRecord(bytes, at),
      );
      this.#mergedTo = before;
    };
    void log.exclusively(work).finally(() => (this.#merging = false));
  }
}
