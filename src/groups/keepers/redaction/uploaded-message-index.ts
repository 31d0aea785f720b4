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
import { UNREDACTED } from '../../core/storage-keys-and-loader.ts';
import type { Upload } from '../client/remote-store-state.ts';
import { UNUSED_STORE_MS } from '../server/wire.ts';
import { erasableIn } from './erase-content-in-delta.ts';
import { sealOwn } from './replaceable-item-encryption.ts';

/**
 * The prefix of the database keys for the index that records which messages this device has uploaded to which items of
 * a keeper's chain. Each index entry ({@link Span}) covers a range of consecutive items. Its key is this prefix,
 * followed by the id of the keeper's store and the number of the range.
 */
const SPANS = 'keeper-uploads/';
/**
 * To find a message that must be erased at a keeper, this device keeps an index of the messages that it has uploaded.
 * Each index entry records which messages lie in a range of consecutive items of the keeper's chain, and this is the
 * length of that range (our choice). To erase a message, the device downloads the whole range that contains it, which
 * is about 100 KiB if the messages are short.
 */
const SPAN_ITEMS = 256;
/**
 * The most entries in the index of messages that this device uploaded to keepers (our choice). Past it, the oldest
 * entry is dropped. That is enough to index four keepers that are full of short messages.
 */
const MAX_SPANS = 1_024;
/**
 * To erase a taken-back message at a keeper, this device downloads the stored items that contain the message, and
 * uploads replacements. That traffic is rate-limited for each keeper. This constant is the largest burst in bytes, and
 * the next is the sustained rate in bytes per hour, about 100 MiB a day (our choice).
 */
const BURST_BYTES: number = 16 * 2 ** 20;
const HOURLY_BYTES: number = 4 * 2 ** 20;
/**
 * Erasing taken-back content at a keeper is rate-limited by the bytes that it transfers. Each erasure is charged this
 * many bytes on top of its real traffic, so that the rate of small erasures is bounded, too (our choice).
 */
const BASE_BYTES: number = 32 * 1024;
/**
 * The timeout for one attempt to erase taken-back messages from this device's uploads at a keeper, and the delay before
 * a failed attempt is retried, in ms (both our choice).
 */
const TIMEOUT_MS = 120_000;
const RETRY_MS = 30_000;
/**
 * This device dials even a keeper that the group no longer uses, if it has to erase a taken-back message that it
 * uploaded there. This is how long after the upload it still does so, in ms: three months (our choice). The group stops
 * using a store at its next monthly key rotation, and the keeper deletes an unused store after 30 days. So the message
 * should be gone after two months, and the third is a safety margin.
 */
const DIAL_MS: number = 3 * UNUSED_STORE_MS;

/**
 * One entry of the index in which this device records where its uploads are stored at keepers, so that it can find and
 * erase a taken-back message there. An upload is a batch of messages that fills one or more items of a keeper's chain.
 * An entry covers the uploads that begin within one range of {@link SPAN_ITEMS} consecutive items.
 */
interface Span {
  readonly keeper: PeerId;
  /**
   * The keeper's addresses, unless it is a friend of this user. They are copied from the group's shared map, which
   * loses them when the member who published them leaves. This device may still have to dial the keeper after that, to
   * erase a taken-back message.
   */
  readonly addresses?: readonly string[];
  readonly shelf: string;
  /**
   * The key that encrypts the items which this device uploaded to the keeper's chain. It is derived from the group key
   * at the time of the upload, so it is saved here to remain available after a key rotation.
   */
  readonly key: Uint8Array;
  /**
   * This device indexes its uploads by ranges of item numbers in a keeper's chain. `from` is the first item of this
   * range, and `to` the last. One upload (a delta of the message log) may take several items, and `lastFirst` is the
   * item at which the last upload in the range begins.
   */
  readonly from: number;
  readonly lastFirst: number;
  readonly to: number;
  readonly atMs: number;
  /**
   * For each author, the lowest and the highest sequence number of that author's messages in this range of uploads to a
   * keeper's chain. They show whether the range may contain a given message.
   */
  readonly authors: Readonly<Record<string, readonly [number, number]>>;
  /**
   * The ids of taken-back messages that have yet to be erased at the keeper. Their content may still be in the items
   * numbered `from` to `to` of the keeper's chain.
   */
  readonly ids: readonly string[];
}

export interface Redaction extends Span {
  /**
   * Whether the keeper's store from which taken-back messages are to be erased is one to which this device still
   * uploads new data. False if a key rotation has moved the group to a new store, or if the group no longer uses that
   * keeper.
   */
  readonly isCurrent: boolean;
}

export interface Redacted {
  /**
   * The outcome of a redaction. `gone`: the keeper no longer has any of the items to redact. `unsupported`: the keeper
   * runs release 9ff840f, which cannot replace items.
   */
  readonly result: 'done' | 'gone' | 'failed' | 'unsupported';
  /**
   * The bytes that were downloaded from the keeper and uploaded to it in this attempt to erase taken-back content
   * there.
   */
  readonly bytes: number;
}

export interface UploadsPort {
  readonly our: PeerId;
  now(): number;
  save(key: string, value: unknown): void;
  /** The id of the group's current store at a keeper. */
  storeIdAt(keeper: PeerId): string | undefined;
  /**
   * Starts a redaction, which erases taken-back messages from the items that this device uploaded to a keeper. The
   * implementation must pass the result to {@link Uploads.redacted}, unless the link to the keeper is lost first.
   */
  redact(job: Redaction): void;
  /**
   * The addresses that members have published for a keeper in the group's shared map. `undefined` if there are none, or
   * if the keeper is a friend of this user, since the node dials friends anyway.
   */
  addressesOf(keeper: PeerId): readonly string[] | undefined;
  /** Passes a keeper's addresses to the node's connection manager, so that the node can dial that keeper. */
  find(keeper: PeerId, addresses: readonly string[]): void;
  /** Whether this device has been removed from the group. It then contacts no keeper. */
  isRemoved(): boolean;
  /**
   * Asks the group's core to choose anew which keepers this device connects to. The core then calls
   * {@link Uploads.withDue}, which adds the keepers at which taken-back messages have yet to be erased.
   */
  review(): void;
}

interface Schedule {
  readonly budget: TokenBucket;
  /**
   * A device erases taken-back messages at a keeper one job at a time, and pauses between jobs. `sinceMs` is when the
   * current job or pause began, and `waitMs` is the job's timeout or the length of the pause.
   */
  sinceMs: number;
  waitMs: number;
  running: Redaction | undefined;
}

export class Uploads {
  readonly #port: UploadsPort;
  /**
   * Records where this device's uploaded messages are stored at keepers, so that a message can be found and erased
   * there if its author takes it back. A keeper stores uploads as numbered items, and each entry of this map describes
   * one range of consecutive items. The entries are keyed by their database keys, oldest first.
   */
  readonly #spans: Map<string, Span>;
  /**
   * This device keeps an index of the messages that it has uploaded to keepers, with one entry for each range of items
   * in a keeper's chain. These are the database keys of the entries whose range has a message that was taken back, and
   * has yet to be erased at the keeper.
   */
  readonly #due: Set<string>;
  /** The saved {@link UNREDACTED} keys. {@link startDue} schedules their erasures, and deletes them. */
  readonly #unindexed: string[];
  readonly #schedules = new Map<PeerId, Schedule>();
  /**
   * The peers that this device most recently chose to ask to store the group's data as keepers. `undefined` until it
   * has made that choice for the first time since opening the group.
   */
  #selected: readonly PeerId[] | undefined;
  /**
   * The keepers that the group no longer uses, but to which this device stays subscribed because it has yet to erase
   * taken-back messages that it uploaded there.
   */
  #unselected: readonly PeerId[] = [];

  constructor(port: UploadsPort, saved: ReadonlyMap<string, unknown>) {
    this.#port = port;
    const keys = [...saved.keys()];
    const spans = keys.filter((key) => key.startsWith(SPANS)).map((key) => [key, saved.get(key) as Span] as const);
    this.#spans = new Map(spans.sort(([, a], [, b]) => a.atMs - b.atMs));
    this.#due = new Set(spans.flatMap(([key, { ids }]) => (ids.length > 0 ? key : [])));
    this.#unindexed = keys.filter((key) => key.startsWith(UNREDACTED));
  }

  /**
   * Encrypts one item of an upload of messages to a keeper, in such a way that the keeper lets only this device replace
   * the item later, to erase a taken-back message. An upload may take several items. At the first of them, this also
   * records which items hold the upload's messages, so that they can be found again.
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

  /**
   * Whether this device is erasing taken-back messages from the keeper's store, or is ready to start as soon as any
   * upload to that keeper has finished. False while the next erasure is held back by a rate limit or a back-off.
   */
  isBusy(keeper: PeerId): boolean {
    return (
      this.#nextFor(keeper) !== undefined &&
      (this.#schedules.get(keeper)?.running !== undefined || !this.#waits(keeper))
    );
  }

  /** The keepers at which this device has yet to erase taken-back messages from the data that it uploaded. */
  get dueAt(): readonly PeerId[] {
    return [...new Set([...this.#due].map((key) => this.#spans.get(key)!.keeper))];
  }

  /**
   * Returns the keepers that this device should connect to: those in `selected`, which were chosen to store the group's
   * data, plus any others at which it has yet to erase taken-back messages. A keeper still holds earlier uploads after
   * the group has stopped using it, as happens when all other members have left.
   */
  withDue(selected: readonly PeerId[]): readonly PeerId[] {
    this.#selected = selected;
    const due = this.#dueElsewhere();
    for (const [keeper, span] of due) {
      const addresses = this.#port.addressesOf(keeper) ?? span.addresses;
      if (addresses !== undefined && !this.isOnlyRedacting(keeper)) this.#port.find(keeper, addresses);
    }
    this.#unselected = [...due.keys()];
    return [...selected, ...this.#unselected];
  }

  /**
   * Whether the group no longer uses this keeper, and this device stays in contact with it only to erase taken-back
   * messages that it uploaded there earlier. No new data are uploaded to such a keeper.
   */
  isOnlyRedacting(keeper: PeerId): boolean {
    return this.#unselected.includes(keeper);
  }

  /**
   * Starts erasing taken-back messages from the data that this device has uploaded to keepers. Each keeper gets one
   * such job at a time, subject to a rate limit.
   * @param answering the keepers that are connected and have answered, whether or not this device still uploads to them
   * @param isUploading whether an upload to a keeper is in progress. The upload may contain a taken-back message, so
   *   erasure at that keeper waits for it to finish
   */
  startDue(answering: readonly PeerId[], isUploading: (keeper: PeerId) => boolean): void {
    for (const key of this.#unindexed.splice(0)) {
      const [, author = '', number] = key.split('/');
      this.erased(author, Number(number));
      this.#port.save(key, undefined);
    }
    if ([...this.#dueElsewhere().keys()].join() !== this.#unselected.join()) this.#port.review();
    // A redaction erases taken-back content at a keeper by replacing the stored items that contain it. If the link to a
    // keeper is lost, abandon the redaction that is in progress there. Also, a keeper whose release cannot replace
    // items gets no more such requests while it stays connected. Allow them again once its link is lost, since the
    // keeper may reconnect with a newer release.
    for (const [keeper, schedule] of this.#schedules)
      if (!answering.includes(keeper) && (schedule.running !== undefined || schedule.waitMs === Infinity))
        Object.assign(schedule, { running: undefined, waitMs: schedule.budget.take(0, this.#port.now()) });
    for (const keeper of answering) {
      const span = this.#nextFor(keeper);
      if (span === undefined || this.#waits(keeper) || isUploading(keeper)) continue;
      const isCurrent = span.shelf === this.#port.storeIdAt(keeper) && !this.isOnlyRedacting(keeper);
      const job = { ...span, isCurrent };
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
    // `#due` is the queue of uploads whose copies at a keeper still contain deleted messages. Move this upload to the
    // end, so that it does not hold up the others if erasing those messages keeps failing.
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
    const addresses = this.#port.addressesOf(keeper);
    this.#set(key, {
      keeper,
      ...(addresses !== undefined && { addresses }),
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

  /**
   * Finds the keepers that the group no longer uses, but at which this device has yet to erase taken-back messages.
   * Maps each to the record of one range of uploads that contains such a message. Uploads older than {@link DIAL_MS}
   * are ignored, since the keeper should have deleted them by then.
   */
  #dueElsewhere(): ReadonlyMap<PeerId, Span> {
    const selected = this.#selected;
    if (selected === undefined || this.#due.size === 0 || this.#port.isRemoved()) return new Map();
    const spans = [...this.#due]
      .map((key) => this.#spans.get(key)!)
      .filter(({ keeper, atMs }) => !selected.includes(keeper) && this.#port.now() < atMs + DIAL_MS);
    return new Map(spans.map((span) => [span.keeper, span]));
  }

  #nextFor(keeper: PeerId): Span | undefined {
    return [...this.#due].map((key) => this.#spans.get(key)!).find((span) => span.keeper === keeper);
  }

  #waits(keeper: PeerId): boolean {
    const { sinceMs = 0, waitMs = 0 } = this.#schedules.get(keeper) ?? {};
    // Requests to erase taken-back content at a keeper are rate-limited: the next one must wait `waitMs` from the time
    // `sinceMs`. If the clock is set far back, the elapsed time is negative, and without `Math.abs` the wait would last
    // until the clock had caught up.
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
 * This device keeps an index of which messages it uploaded to which items of a keeper's chain, so that it can erase
 * them there later. Each index entry covers a fixed range of items. Returns the database key of the entry for an
 * upload.
 * @param number the sequence number of the first chain item of that upload
 */
function keyOf(storeId: string, number: number): string {
  return `${SPANS}${storeId}/${Math.floor(number / SPAN_ITEMS)}`;
}
