/**
 * Compaction of the seen-log, which is the seen-set on disk: deletes expired and evicted ids, and merges the records of
 * each id. Both wait until enough has accumulated to justify the disk writes.
 */
import { unref } from '#platform';
import type { Clock } from '../../base/clock.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { readChecked } from '../database/abstract-level-operations.ts';
import type { Database } from '../database/abstract-level-operations.ts';
import { BUCKET_MS, bucketOf, isBefore, LOG_START, valueKey } from '../database/key-layout.ts';
import type { LogPosition } from '../database/key-layout.ts';
import type { SeenSet } from '../seen/seen-set.ts';
import { TruncationPoints } from './truncation-points.ts';
import type { SeenLog } from './seen-log.ts';
import type { BatchSequenceNumberAllocator } from './batch-sequence-number-allocator.ts';

const loadMerging = /* @__PURE__ */ lazily(() => import('./batch-compaction.ts'));

/**
 * How often expired rumor ids are deleted (our choice). Ids expire together in six-hour buckets, so an hourly check is
 * often enough.
 */
const EXPIRY_INTERVAL_MS: number = 60 * 60 * 1000;
/**
 * The fraction by which the seen-log may hold more ids than the seen-set's limit (`maxSeen`) before it is truncated
 * (our choice). The excess costs 1.6 % more disk space, and lets ids be deleted in a few large steps.
 */
const SLACK = 1 / 64;
/**
 * The seen-log's small batches are merged into larger ones each time that this many id records have been added (our
 * choice). Together, these records slightly exceed the size of a full batch, 256 KiB. Merging many more at once costs
 * memory: in a measurement with five nodes, merging 800,000 records took 200 MiB of RAM, of which 20 MiB stayed
 * allocated.
 */
const MERGE_EVERY = 8_192;
/**
 * A batch of the seen-log with at least this many id records is not worth merging (our choice). That is about half of a
 * full batch, so any two smaller batches roughly fit into one.
 */
const LARGE_BATCH: number = MERGE_EVERY / 2;
/**
 * Bounds the size of the seen-log (our choice). Each change of a rumor id's entry in the seen-set appends a record to
 * that log, and a typical id ends up with two. Once the log has more than this many records for each id that the
 * seen-set can hold (`limits.maxSeen`), it is rewritten with one record for each id.
 */
const MAX_RECORDS_PER_ID = 4;
/**
 * The database key of two u32 that are saved for the next start: the time that the seen-set takes as the present when
 * it expires rumor ids, in six-hour periods since 1970, and the number of ids in the set.
 */
const STATE_KEY = '~store';
const STATE_BYTES = 8;

/**
 * The state of the seen-set that is saved every hour and at closing, for the next start: the time against which the age
 * of its rumor ids is measured in order to expire them, and the number of those ids.
 */
export interface CompactionState {
  /**
   * The clock against which rumor ids expire, in six-hour buckets since 1970. It follows the wall clock at a limited
   * rate, so that a clock jump does not empty the seen-set.
   */
  readonly expiryBucket: number;
  /** The size of the seen-set, so that the next start can preallocate it. */
  readonly ids: number;
}

/**
 * Reads two values that the node's previous run saved: the number of ids in the seen-set, and the time bucket that it
 * treated as the present when deciding which ids had expired.
 * @returns `undefined` for a new database
 * @throws HearsayError `HEARSAY_STORE_DAMAGED`, and errors of the database
 */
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
  readonly sequence: BatchSequenceNumberAllocator;
  readonly limits: NodeLimits;
  readonly now: () => number;
  /** Saves a value of the node itself, not of an agent, with the next group commit. */
  put(key: string, value: Uint8Array): void;
}

export class Compaction {
  readonly #port: SeenLogCompactionPort;
  /**
   * The time by which rumor ids expire, in six-hour buckets since 1970. The wall clock may be wrong by a day and be
   * corrected later, but expired ids do not come back. So this time advances by at most one bucket an hour, and one at
   * each start. It never goes back.
   */
  #expiryBucket: number;
  readonly #truncationPoints: TruncationPoints;
  /**
   * The position in the seen-log before which all rumor ids have expired or been evicted from the seen-set, so that
   * they can be deleted from disk.
   */
  #idsFrom = LOG_START;
  /**
   * Rumor ids are appended to the seen-log in small batches, which compaction later merges into larger ones. This is
   * the position in the seen-log up to which that has been done.
   */
  #mergedTo = LOG_START;
  /** The number of id records in the seen-log. */
  #records = 0;
  /** The number of id records written to the seen-log since its small batches were last merged into larger ones. */
  #unmerged = 0;
  #merging = false;
  #cancelExpiry: (() => void) | undefined;

  constructor(port: SeenLogCompactionPort, state: CompactionState | undefined) {
    this.#port = port;
    this.#expiryBucket = state?.expiryBucket ?? bucketOf(port.now());
    this.#truncationPoints = new TruncationPoints(Math.ceil(port.limits.maxSeen * SLACK));
  }

  /**
   * Counts id records that were loaded from the seen-log or appended to it, to decide when to merge its small batches
   * and delete its oldest ones.
   */
  added(records: number): void {
    this.#records += records;
    this.#unmerged += records;
    this.#truncationPoints.note(this.#port.seen.added, this.#port.sequence.next);
  }

  /** Expires old rumor ids now and every hour, until {@link stop}. Call it once the seen-log has been loaded. */
  start(clock?: Clock): void {
    this.#unmerged = 0;
    this.#expire();
    if (clock !== undefined) return this.#schedule(clock);
    const timer = unref(setInterval(() => this.#runHourly(), EXPIRY_INTERVAL_MS));
    this.#cancelExpiry = () => clearInterval(timer);
  }

  #schedule(clock: Clock): void {
    this.#cancelExpiry = clock.after(EXPIRY_INTERVAL_MS, () => {
      this.#schedule(clock);
      this.#runHourly();
    });
  }

  stop(): void {
    this.#cancelExpiry?.();
  }

  saveState(): void {
    const state = new Uint8Array(STATE_BYTES);
    const view = new DataView(state.buffer);
    view.setUint32(0, this.#expiryBucket);
    view.setUint32(4, this.#port.seen.size);
    this.#port.put(STATE_KEY, state);
  }

  /**
   * Deletes the seen-log's oldest batches, and merges its small ones into larger ones, as needed. Call it after each
   * flush of the write-behind buffer.
   * @param records the number of id records that the flush appended
   */
  committed(records: number): void {
    this.added(records);
    this.#truncate();
    // The seen-log's small batches of ids are merged into larger ones from time to time. If the batch that was just
    // written is large already, mark it as merged, so that it is not rewritten. Do so only if no earlier batch awaits
    // merging, no merge is running, and the seen-log is within its size limit.
    if (records === this.#unmerged && records >= LARGE_BATCH && !this.#isLong && !this.#merging) {
      this.#unmerged = 0;
      this.#mergedTo = this.#port.sequence.next;
    }
    if (this.#unmerged >= MERGE_EVERY || this.#isLong) this.#merge(this.#port.sequence.next);
  }

  /** Deletes from disk the ids that have left the seen-set. */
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

  /**
   * Merges the small batches that were appended to the seen-log since the last merge. If the seen-log has too many
   * records for the seen-set's size limit, merges all its batches, which leaves one record for each id.
   */
  #merge(before: LogPosition): void {
    const from = this.#isLong ? LOG_START : this.#mergedTo;
    if (this.#merging || !isBefore(from, before)) return;
    this.#merging = true;
    const { db, log, seen } = this.#port;
    // `#unmerged` counts the id records written since the seen-log's small batches were last merged into larger ones,
    // and a high count triggers the next merge. Reset it before this merge starts, so that a merge that fails is not
    // retried at once.
    this.#unmerged = 0;
    const work = async (start: LogPosition): Promise<void> => {
      // The code that merges batches is imported on demand. If the import fails, this merge is skipped, and the
      // seen-log stays unchanged.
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
