/**
 * Erasure at keepers (docs/protocol/keepers.md). Each device redacts the items of the message log that it uploaded
 * itself, and a keeper lets no other device replace them. So one member does the work, and a removed member cannot
 * touch the uploads of others.
 *
 * This file indexes those uploads, to find the items that may hold a message. The index outlives restarts and key
 * rotations. It also schedules the redactions (`redact-chain-range.ts`), one at a time for each keeper. It is
 * synchronous.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { TokenBucket } from '../../../../base/util/token-bucket.ts';
import { idOf } from '../../messages/message-log.ts';
import { UNREDACTED } from '../../core/group-storage.ts';
import type { Upload } from '../client/remote-store-state.ts';
import { UNUSED_STORE_MS } from '../../../keepers/wire.ts';
import { erasableIn } from './erasable-content.ts';
import { sealOwn } from './replaceable-item-encryption.ts';

/** The key prefix of each {@link Span}. The store's id and the span's number follow it. */
const SPANS = 'keeper-uploads/';
/** The items that share one index entry (our choice: a redaction reads back about 100 KiB of short messages). */
const SPAN_ITEMS = 256;
/** The most index entries; the oldest goes first (our choice: four keepers full of short messages). */
const MAX_SPANS = 1_024;
/** The rate limit of redactions at one keeper: the burst, and bytes per hour (our choice: about 100 MiB a day). */
const BURST_BYTES: number = 16 * 2 ** 20;
const HOURLY_BYTES: number = 4 * 2 ** 20;
/** Each redaction is charged this many bytes more, which bounds the rate of small ones (our choice). */
const BASE_BYTES: number = 32 * 1024;
/** How long a redaction may take, and the pause after one that failed, in ms (both our choice). */
const TIMEOUT_MS = 120_000;
const RETRY_MS = 30_000;
/**
 * How long after an upload this device still dials a keeper only to redact it, in ms (our choice). The group leaves a
 * store at its monthly key rotation, and the keeper deletes it 30 days later. A third month is the margin.
 */
const DIAL_MS: number = 3 * UNUSED_STORE_MS;

/** An index entry: this device's uploads that began within {@link SPAN_ITEMS} items of one chain. */
interface Span {
  readonly keeper: PeerId;
  /** The addresses of a keeper that is no friend. The group's map loses them when the member who wrote them leaves. */
  readonly addresses?: readonly string[];
  readonly shelf: string;
  /** The chain's key at the time of the upload, which outlives a key rotation here. */
  readonly key: Uint8Array;
  /** The numbers of the first item, of the last one that begins a delta, and of the last one. */
  readonly from: number;
  readonly lastFirst: number;
  readonly to: number;
  readonly atMs: number;
  /** The lowest and the highest sequence number of each author's messages in the span. */
  readonly authors: Readonly<Record<string, readonly [number, number]>>;
  /** The ids of taken-back messages whose content may still be in the span. */
  readonly ids: readonly string[];
}

export interface Redaction extends Span {
  /** Whether this device still uploads to the store: not after a rotation, or once the keeper is dropped. */
  readonly isCurrent: boolean;
}

export interface Redacted {
  /** `gone`: the keeper has none of these items any more. */
  readonly result: 'done' | 'gone' | 'failed';
  /** The bytes downloaded and uploaded in this attempt. */
  readonly bytes: number;
}

export interface UploadsPort {
  readonly our: PeerId;
  now(): number;
  save(key: string, value: unknown): void;
  /** The id of the group's current store at a keeper. */
  storeIdAt(keeper: PeerId): string | undefined;
  /** Starts a redaction. Call {@link Uploads.redacted} with the result, unless the link is lost. */
  redact(job: Redaction): void;
  /** The addresses that members have announced for a keeper, unless it is a friend, which the node dials anyway. */
  addressesOf(keeper: PeerId): readonly string[] | undefined;
  /** Passes a keeper's addresses to the node's connection manager, so that the node can dial that keeper. */
  find(keeper: PeerId, addresses: readonly string[]): void;
  /** Whether this device has been removed from the group. It then contacts no keeper. */
  isRemoved(): boolean;
  /** Requests a new selection of keepers, which calls {@link Uploads.withDue}. */
  review(): void;
}

interface Schedule {
  readonly budget: TokenBucket;
  /** When the current redaction or pause began, and its timeout or length. */
  sinceMs: number;
  waitMs: number;
  running: Redaction | undefined;
}

export class Uploads {
  readonly #port: UploadsPort;
  /** The index by database key, oldest first. */
  readonly #spans: Map<string, Span>;
  /** The keys of the spans that have `ids`. */
  readonly #due: Set<string>;
  /** The saved {@link UNREDACTED} keys. {@link startDue} schedules their erasures, and deletes them. */
  readonly #unindexed: string[];
  readonly #schedules = new Map<PeerId, Schedule>();
  /** The keepers that the group has selected for its data. `undefined` before the first selection. */
  #selected: readonly PeerId[] | undefined;
  /** The other keepers that this device stays subscribed to, only because a redaction is due there. */
  #unselected: readonly PeerId[] = [];

  constructor(port: UploadsPort, saved: ReadonlyMap<string, unknown>) {
    this.#port = port;
    const keys = [...saved.keys()];
    const spans = keys.filter((key) => key.startsWith(SPANS)).map((key) => [key, saved.get(key) as Span] as const);
    this.#spans = new Map(spans.sort(([, a], [, b]) => a.atMs - b.atMs));
    this.#due = new Set(spans.flatMap(([key, { ids }]) => (ids.length > 0 ? key : [])));
    this.#unindexed = keys.filter((key) => key.startsWith(UNREDACTED));
  }

  /** Encrypts an item so that only this device can replace it. At a delta's first part, it indexes the messages. */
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

  /** The keepers at which this device has yet to erase taken-back messages from the data that it uploaded. */
  get dueAt(): readonly PeerId[] {
    return [...new Set([...this.#due].map((key) => this.#spans.get(key)!.keeper))];
  }

  /**
   * Extends the group's selection of keepers by those at which a redaction is due. A keeper retains its items after the
   * group has stopped using it, as when this device is the last member.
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

  /** Whether this device contacts the keeper only to redact. Such a keeper gets no uploads. */
  isOnlyRedacting(keeper: PeerId): boolean {
    return this.#unselected.includes(keeper);
  }

  /**
   * Starts the redactions that are due.
   * @param answering the keepers that have a link now, whether or not this device uploads to them
   * @param isUploading whether an upload to a keeper is in progress. The upload may contain a taken-back message, so
   *   redactions at that keeper wait for it to finish
   */
  startDue(answering: readonly PeerId[], isUploading: (keeper: PeerId) => boolean): void {
    for (const key of this.#unindexed.splice(0)) {
      const [, author = '', number] = key.split('/');
      this.erased(author, Number(number));
      this.#port.save(key, undefined);
    }
    if ([...this.#dueElsewhere().keys()].join() !== this.#unselected.join()) this.#port.review();
    // A lost link ends the running redaction.
    for (const [keeper, schedule] of this.#schedules)
      if (!answering.includes(keeper) && schedule.running !== undefined)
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
    const pauseMs = result === 'failed' ? RETRY_MS : 0;
    this.#charge(job.keeper, bytes, pauseMs).running = undefined;
    const key = keyOf(job.shelf, job.from);
    const span = this.#spans.get(key);
    if (span === undefined) return;
    // A span that keeps failing must not hold up the others.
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

  /** For each keeper outside the group's selection, an index entry that waits for its redaction there. */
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
    // A clock that was set back ends the wait, too.
    return Math.abs(this.#port.now() - sinceMs) < waitMs;
  }

  /** Charges a keeper's token bucket. The next redaction waits until it has recovered, and at least `leastMs`. */
  #charge(keeper: PeerId, bytes: number, leastMs: number): Schedule {
    const nowMs = this.#port.now();
    const budget = this.#schedules.get(keeper)?.budget ?? new TokenBucket(HOURLY_BYTES / 3_600, BURST_BYTES, nowMs);
    const waitMs = Math.max(leastMs, budget.take(bytes, nowMs));
    const schedule: Schedule = { budget, sinceMs: nowMs, waitMs, running: undefined };
    this.#schedules.set(keeper, schedule);
    return schedule;
  }
}

/** The key of the span for a delta that begins at the item `number`. */
function keyOf(storeId: string, number: number): string {
  return `${SPANS}${storeId}/${Math.floor(number / SPAN_ITEMS)}`;
}
