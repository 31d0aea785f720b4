/**
 * Compaction of the seen-log, which is the seen-set on disk: deletes expired and evicted ids, and merges the records of
 * each id. Both wait until enough has accumulated to justify the disk writes.
 */
import { unref } from '#platform';
import type { Clock } from '../../base/clock.ts';
import { isConfirmed, onConfirmed } from '../../base/confirmed-clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { readChecked, type Database } from '../database/abstract-level-operations.ts';
import { BUCKET_MS, bucketOf, isBefore, LOG_START, valueKey, type LogPosition } from '../database/key-layout.ts';
import type { SeenSet } from '../seen/seen-set.ts';
import { mergeIds } from './batch-compaction.ts';
import { TruncationPoints } from './truncation-points.ts';
import type { SeenLog } from './seen-log.ts';
import type { BatchSequenceNumberAllocator } from './batch-sequence-number-allocator.ts';

/** The interval of expiry. Our choice: frequent enough for buckets of six hours. */
const EXPIRY_INTERVAL_MS: number = 60 * 60 * 1000;
/** The fraction by which the log may exceed `maxSeen` before truncation. Our choice: 1.6 % more disk, few deletes. */
const SLACK = 1 / 64;
/**
 * The number of new id records that triggers a merge. Our choice: slightly more than a full batch. Merging 800,000 at
 * once took 200 MiB of RAM on five nodes, and 20 MiB stayed.
 */
const MERGE_EVERY = 8_192;
/** A batch of this many records needs no merge. Our choice: two smaller batches make at most a full one. */
const LARGE_BATCH: number = MERGE_EVERY / 2;
/** The most records per id of `maxSeen` before the whole log is merged. Our choice: twice the two that an id needs. */
const MAX_RECORDS_PER_ID = 4;
/** The key of the node-wide value that holds the {@link CompactionState}, as two u32. */
const STATE_KEY = '~store';
const STATE_BYTES = 8;

/** The state that compaction saves every hour and at closing, for the next start. */
export interface CompactionState {
  /** The expiry clock, in buckets. Ids expire relative to it, not to the wall clock. */
  readonly expiryBucket: number;
  /** The size of the seen-set, so that the next start can preallocate it. */
  readonly ids: number;
}

/**
 * Reads the saved state.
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
   * The expiry clock. The wall clock may be wrong by a day and be corrected later, but expired ids do not come back. So
   * this clock advances by at most one bucket an hour, and one when a handshake confirms the wall clock. It
   * never goes back.
   */
  #expiryBucket: number;
  readonly #truncationPoints: TruncationPoints;
  /** The position before which the log can be deleted. */
  #idsFrom = LOG_START;
  /** The position up to which the log is merged. */
  #mergedTo = LOG_START;
  /** The number of id records in the seen-log. */
  #records = 0;
  /** The number of id records written to the seen-log since its small batches were last merged into larger ones. */
  #unmerged = 0;
  #merging = false;
  #wallClock: Clock | undefined;
  /** The time that has passed by the timers, which needs no confirmation. */
  #runMs = 0;
  #unfollow: (() => void) | undefined;
  #cancelExpiry: (() => void) | undefined;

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

  /** Expires old rumor ids now and every hour, until {@link stop}. Call it once the seen-log has been loaded. */
  start(clock?: Clock, wallClock?: Clock): void {
    this.#wallClock = wallClock;
    this.#unfollow = onConfirmed(wallClock, () => this.#expire());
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
    this.#unfollow?.();
    this.#cancelExpiry?.();
  }

  saveState(): void {
    const state = new Uint8Array(STATE_BYTES);
    const view = new DataView(state.buffer);
    view.setUint32(0, this.#expiryBucket);
    view.setUint32(4, this.#port.seen.size);
    this.#port.put(STATE_KEY, state);
  }

  /** Truncates and merges as needed. Call it once a batch is on disk. @param records the batch's id records */
  committed(records: number): void {
    this.added(records);
    this.#truncate();
    // A large batch needs no merge, unless smaller batches are waiting for one.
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
    const mayAdvance = isConfirmed(this.#wallClock) || this.#runMs >= BUCKET_MS;
    if (mayAdvance) this.#runMs = 0;
    if (mayAdvance && bucketOf(now()) > this.#expiryBucket) this.#expiryBucket += 1;
    const expiryMs = this.#expiryBucket * BUCKET_MS;
    const expired: LogPosition = { bucket: bucketOf(expiryMs - limits.seenRetentionMs), sequence: 0 };
    seen.expireBefore(expired.bucket);
    if (isBefore(this.#idsFrom, expired)) this.#idsFrom = expired;
    this.#truncate();
  }

  #runHourly(): void {
    this.#runMs += EXPIRY_INTERVAL_MS;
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
    // The counter is reset even if the merge fails, so that a failing merge is not repeated at once.
    this.#unmerged = 0;
    const work = async (start: LogPosition): Promise<void> => {
      const remembers = (bytes: Uint8Array, at: number): boolean => {
        if (!log.reads.proceeds()) throw new Error('the store has closed without this merge');
        return seen.hasRecord(bytes, at);
      };
      this.#records -= await mergeIds(db, isBefore(start, from) ? from : start, before, remembers);
      this.#mergedTo = before;
    };
    void log.exclusively(work).finally(() => (this.#merging = false));
  }
}
