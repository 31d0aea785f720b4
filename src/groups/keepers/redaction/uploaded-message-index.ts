/**
 * Erasure at keepers (docs/protocol/keepers.md). Each device redacts the items of the message log that it uploaded
 * itself, and a keeper lets no other device replace them. So one member does the work, and a removed member cannot
 * touch the uploads of others.
 *
 * This file indexes those uploads, to find the items that may hold a message. The index outlives restarts and key
 * rotations. It also schedules the redactions (`redact-chain-range.ts`), one at a time for each keeper. It is
 * synchronous.
 */
import type { PeerId } from '../../../base/ids.ts';
import { TokenBucket } from '../../../base/util/token-bucket.ts';
import { idOf } from '../../messages/message-log.ts';
import { UNREDACTED } from '../../core/saved-group.ts';
import type { Upload } from '../client/remote-store-state.ts';
import { erasableIn } from './erase-content-in-delta.ts';
import { sealOwn } from './replaceable-item-encryption.ts';

/**
 * The key prefix of each saved {@link Span}, an entry of the index of this device's uploads. A store id and the span's
 * number follow it.
 */
const SPANS = 'keeper-uploads/';
/**
 * This device indexes which messages it uploaded to which items of a keeper's chain. One index entry covers this many
 * consecutive items (our choice). To erase one message, the device downloads all items of its entry, which is about
 * 100 KiB if the messages are short.
 */
const SPAN_ITEMS = 256;
/**
 * The most entries in the index of messages that this device uploaded to keepers (our choice). Past it, the oldest
 * entry is dropped. That is enough to index four keepers that are full of short messages.
 */
const MAX_SPANS = 1_024;
/**
 * Erasing a taken-back message at a keeper means downloading and replacing stored items. This traffic is limited for
 * each keeper, to a burst and a rate per hour (our choice). The rate amounts to about 100 MiB a day.
 */
const BURST_BYTES: number = 16 * 2 ** 20;
const HOURLY_BYTES: number = 4 * 2 ** 20;
/**
 * A fixed cost in bytes that each redaction is charged against its keeper's rate limit, on top of its real traffic, so
 * that the rate of small redactions is bounded, too (our choice).
 */
const BASE_BYTES: number = 32 * 1024;
/** How long a redaction may take, and the pause after one that failed, in ms (both our choice). */
const TIMEOUT_MS = 120_000;
const RETRY_MS = 30_000;

/** One entry of the upload index: the deltas of this device that begin within {@link SPAN_ITEMS} items of one chain. */
interface Span {
  readonly keeper: PeerId;
  readonly shelf: string;
  /** The chain's encryption key, which is saved because the group key may have rotated since. */
  readonly key: Uint8Array;
  /**
   * The range of chain items that this index entry covers: `from` numbers the first item, `lastFirst` the last one that
   * begins a delta, and `to` the last item.
   */
  readonly from: number;
  readonly lastFirst: number;
  readonly to: number;
  readonly atMs: number;
  /** The lowest and the highest sequence number of each author's messages in the items that this index entry covers. */
  readonly authors: Readonly<Record<string, readonly [number, number]>>;
  /** The ids of taken-back messages whose content may still be in the items that this index entry covers. */
  readonly ids: readonly string[];
}

export interface Redaction extends Span {
  /** Whether the group still uploads to this store. */
  readonly isCurrent: boolean;
}

export interface Redacted {
  /**
   * The outcome of a redaction. `gone`: the keeper no longer has any of the items to redact. `unsupported`: the keeper
   * runs release 9ff840f, which cannot replace items.
   */
  readonly result: 'done' | 'gone' | 'failed' | 'unsupported';
  /** The bytes that the redaction has read and written. */
  readonly bytes: number;
}

export interface UploadsPort {
  readonly our: PeerId;
  now(): number;
  save(key: string, value: unknown): void;
  /** The id of the group's current store at a keeper. */
  storeIdAt(keeper: PeerId): string | undefined;
  /** Starts a redaction. Call {@link Uploads.redacted} with its result, unless the link is lost. */
  redact(job: Redaction): void;
}

interface Schedule {
  readonly budget: TokenBucket;
  /** When the current redaction or pause began, and how long it lasts at most. */
  sinceMs: number;
  waitMs: number;
  running: Redaction | undefined;
}

export class Uploads {
  readonly #port: UploadsPort;
  /**
   * The index of this device's uploads, oldest first, by database key. Each entry covers a range of one chain's items.
   */
  readonly #spans: Map<string, Span>;
  /** The database keys of the index entries whose uploads hold taken-back messages, and so wait for a redaction. */
  readonly #due: Set<string>;
  /**
   * A message may be taken back before this lazily imported code has loaded, and is then noted in the database. These
   * are the keys of such notes. `startDue` schedules the erasure of their messages at keepers.
   */
  readonly #unindexed: string[];
  readonly #schedules = new Map<PeerId, Schedule>();

  constructor(port: UploadsPort, saved: ReadonlyMap<string, unknown>) {
    this.#port = port;
    const keys = [...saved.keys()];
    const spans = keys.filter((key) => key.startsWith(SPANS)).map((key) => [key, saved.get(key) as Span] as const);
    this.#spans = new Map(spans.sort(([, a], [, b]) => a.atMs - b.atMs));
    this.#due = new Set(spans.flatMap(([key, { ids }]) => (ids.length > 0 ? key : [])));
    this.#unindexed = keys.filter((key) => key.startsWith(UNREDACTED));
  }

  /**
   * Encrypts an item of the message log's chain so that this device can replace it later. With the first part of a
   * delta, it indexes the delta's messages.
   */
  seal(item: Uint8Array, upload: Upload): Uint8Array {
    if (upload.part === 0) this.#note(upload);
    return sealOwn(upload.chain, this.#port.our, { item });
  }

  /** Schedules the redaction of a message at every keeper to which this device may have uploaded it. */
  erased(author: string, number: number): void {
    const id = idOf(author as PeerId, number);
    for (const [key, span] of this.#spans) {
      const [low = Infinity, high = 0] = span.authors[author] ?? [];
      if (low <= number && number <= high && !span.ids.includes(id))
        this.#set(key, { ...span, ids: [...span.ids, id] });
    }
  }

  /** Whether a redaction at that keeper runs, or only waits for an upload to end. */
  isBusy(keeper: PeerId): boolean {
    return (
      this.#nextFor(keeper) !== undefined &&
      (this.#schedules.get(keeper)?.running !== undefined || !this.#waits(keeper))
    );
  }

  /**
   * Starts the redactions that are due.
   * @param answering the keepers that have a link now
   * @param isUploading whether an upload to a keeper is in progress. The upload may contain a taken-back message, so
   *   redactions at that keeper wait for it to finish
   */
  startDue(answering: readonly PeerId[], isUploading: (keeper: PeerId) => boolean): void {
    for (const key of this.#unindexed.splice(0)) {
      const [, author = '', number] = key.split('/');
      this.erased(author, Number(number));
      this.#port.save(key, undefined);
    }
    // A keeper that cannot replace items is not asked again while its link lasts. Losing the link ends that pause,
    // since the keeper may return with a newer release. It also ends a running redaction.
    for (const [keeper, schedule] of this.#schedules)
      if (!answering.includes(keeper) && (schedule.running !== undefined || schedule.waitMs === Infinity))
        Object.assign(schedule, { running: undefined, waitMs: schedule.budget.take(0, this.#port.now()) });
    for (const keeper of answering) {
      const span = this.#nextFor(keeper);
      if (span === undefined || this.#waits(keeper) || isUploading(keeper)) continue;
      const job = { ...span, isCurrent: span.shelf === this.#port.storeIdAt(keeper) };
      this.#charge(keeper, BASE_BYTES, TIMEOUT_MS).running = job;
      this.#port.redact(job);
    }
  }

  redacted(job: Redaction, { result, bytes }: Redacted): void {
    const pauseMs = { done: 0, gone: 0, failed: RETRY_MS, unsupported: Infinity }[result];
    this.#charge(job.keeper, bytes, pauseMs).running = undefined;
    const key = keyOf(job.shelf, job.from);
    const span = this.#spans.get(key);
    if (span === undefined) return;
    // The index entry moves to the end of the queue, so that one whose redaction keeps failing does not hold up the
    // others.
    if (this.#due.delete(key)) this.#due.add(key);
    if (pauseMs > 0) return;
    const isGone = result === 'gone' && !job.isCurrent;
    const done = new Set(job.ids);
    this.#set(key, isGone ? undefined : { ...span, ids: span.ids.filter((id) => !done.has(id)) });
  }

  #note({ keeper, shelf: storeId, chain, number, parts, delta }: Upload): void {
    const entries = erasableIn(delta);
    if (entries.length === 0) return;
    const key = keyOf(storeId, number);
    const { from = number, lastFirst = 0, to = 0, ids = [], ...known } = this.#spans.get(key) ?? { authors: {} };
    const authors: Record<string, readonly [number, number]> = { ...known.authors };
    for (const entry of entries) {
      const [low = Infinity, high = 0] = authors[entry.author] ?? [];
      authors[entry.author] = [Math.min(low, entry.number), Math.max(high, entry.number)];
    }
    this.#set(key, {
      keeper,
      shelf: storeId,
      key: chain.key,
      from: Math.min(from, number),
      lastFirst: Math.max(lastFirst, number),
      to: Math.max(to, number + parts - 1),
      atMs: this.#port.now(),
      authors,
      ids,
    });
    const [oldest] = this.#spans.keys();
    if (this.#spans.size > MAX_SPANS) this.#set(oldest!, undefined);
  }

  #set(key: string, span: Span | undefined): void {
    if (span === undefined) this.#spans.delete(key);
    else this.#spans.set(key, span);
    if (span !== undefined && span.ids.length > 0) this.#due.add(key);
    else this.#due.delete(key);
    this.#port.save(key, span);
  }

  #nextFor(keeper: PeerId): Span | undefined {
    return [...this.#due].map((key) => this.#spans.get(key)!).find((span) => span.keeper === keeper);
  }

  #waits(keeper: PeerId): boolean {
    const { sinceMs = 0, waitMs = 0 } = this.#schedules.get(keeper) ?? {};
    // The absolute value keeps a clock that was set far back from prolonging the pause before the next redaction.
    return Math.abs(this.#port.now() - sinceMs) < waitMs;
  }

  /**
   * Charges bytes to the token bucket that limits the redaction traffic to a keeper. The next redaction there waits
   * until the bucket has recovered, and at least `leastMs`.
   */
  #charge(keeper: PeerId, bytes: number, leastMs: number): Schedule {
    const nowMs = this.#port.now();
    const budget = this.#schedules.get(keeper)?.budget ?? new TokenBucket(HOURLY_BYTES / 3_600, BURST_BYTES, nowMs);
    const waitMs = Math.max(leastMs, budget.take(bytes, nowMs));
    const schedule: Schedule = { budget, sinceMs: nowMs, waitMs, running: undefined };
    this.#schedules.set(keeper, schedule);
    return schedule;
  }
}

/**
 * The database key of the upload index's entry that covers a delta.
 * @param number the number of the chain item with which the delta begins
 */
function keyOf(storeId: string, number: number): string {
  return `${SPANS}${storeId}/${Math.floor(number / SPAN_ITEMS)}`;
}
