/**
 * Physical erasure for the embedded storage of a keeper: LevelDB compacts only the key ranges that commits have named.
 * Each request stays in the database until it is done, so a stop, a crash or a full disk only delays it.
 */
import type { Clock } from '../../../../../base/clock.ts';
import { TokenBucket } from '../../../../../base/util/token-bucket.ts';
import { put } from '../../../../../store/database/abstract-level-operations.ts';
import { compactable, KEYS, type CompactableDatabase } from '../../../../../store/database/disk-space-reclaimer.ts';
import { LAST_KEY } from '../../../../../store/database/key-layout.ts';
import { awaitIterators } from '../../../../../store/purge/force-leveldb-compaction.ts';
import { PURGE_BURST, PURGE_DELAY_MS, PURGE_INTERVAL_MS } from '../../../../../store/purge/purger.ts';
import { keeperKey, writeBatch, type DirectAccess } from '../../../../../store/keeper/direct-access.ts';
import {
  only,
  pagesOf,
  under,
  type Entry,
  type KeeperDatabase,
  type KeyRange,
} from '../../../../../store/keeper/keeper-database.ts';

/** No key of a caller has a tilde. */
const REQUESTS = '~purge,';
/**
 * Neighbouring ranges share a compaction up to this size, which is also what a stop waits for. Our choice: about what
 * LevelDB rewrites in its upper levels for any range.
 */
const SPAN_BYTES: number = 16 * 2 ** 20;

interface Span {
  range: KeyRange;
  readonly requests: Entry[];
}

/** The value is new each time, which reveals a request that was repeated during its purge. */
export function purgeRequest(range: KeyRange): Entry {
  return [REQUESTS + range.join(), crypto.getRandomValues(new Uint8Array(8))];
}

export class RangePurger {
  readonly #access: DirectAccess;
  readonly #database: KeeperDatabase;
  readonly #level: CompactableDatabase | undefined;
  readonly #clock: Clock;
  readonly #budget: TokenBucket;
  #cancel: (() => void) | undefined;
  #running: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(access: DirectAccess, database: KeeperDatabase, clock: Clock) {
    this.#access = access;
    this.#database = database;
    this.#level = compactable(access.db);
    this.#clock = clock;
    this.#budget = new TokenBucket(1000 / PURGE_INTERVAL_MS, PURGE_BURST, clock.now());
  }

  /** Only LevelDB lets a program compact it. */
  get canPurge(): boolean {
    return this.#level !== undefined;
  }

  /** Schedules a purge of all requests, unless one has yet to begin. */
  wake(): void {
    const level = this.#level;
    if (level === undefined || this.#isClosed || this.#cancel !== undefined) return;
    this.#cancel = this.#clock.after(PURGE_DELAY_MS + this.#budget.take(1, this.#clock.now()), () => {
      // The next commit reports a failing disk.
      this.#running = this.#running.then(() => this.#purge(level)).catch(() => this.wake());
    });
  }

  /** Waits only for the compaction in progress. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    return this.#running;
  }

  async #purge(level: CompactableDatabase): Promise<void> {
    this.#cancel = undefined;
    for await (const page of pagesOf(this.#database, under(REQUESTS)))
      for (const { range, requests } of await spansOf(level, page)) {
        if (this.#isClosed) return;
        await this.#compact(level, range);
        await Promise.all(requests.map(([guard, was]) => this.#database.commit({ guard, was, clears: [only(guard)] })));
      }
  }

  async #compact(level: CompactableDatabase, [from, to]: KeyRange): Promise<void> {
    const { behind } = this.#access;
    const flush = (): Promise<void> => level.compactRange(LAST_KEY, LAST_KEY, KEYS);
    // Neither can be a key in use, and the range lies between them.
    const first = keeperKey(`${from.slice(0, -1)} `);
    const last = keeperKey(`${to} `);
    await awaitIterators(this.#access);
    await flush();
    // LevelDB rewrites a table of its last level only to merge another into it. This write makes that other one.
    await writeBatch(this.#access, () => [first, last].map((key) => put(key, new Uint8Array(0))));
    await level.compactRange(first, last, KEYS);
    // Tables that a reader pinned meanwhile are deleted by the next flush.
    await awaitIterators(this.#access);
    await behind.read(() => Promise.resolve());
    await flush();
    // `compactRange` reports no failure, but the next write does, unless a recovery comes first.
    if (behind.hasFailed) throw new Error('the database takes nothing');
    await writeBatch(this.#access, () => [first, last].map((key) => ({ type: 'del', key })));
  }
}

async function spansOf(level: CompactableDatabase, requests: readonly Entry[]): Promise<readonly Span[]> {
  const spans: Span[] = [];
  for (const request of requests) {
    const [, from = '', to = ''] = request[0].split(',');
    const span = spans.at(-1);
    const follows = span !== undefined && span.range[1] <= from;
    if (follows && (await level.approximateSize(keeperKey(span.range[0]), keeperKey(to), KEYS)) <= SPAN_BYTES) {
      span.range = [span.range[0], to];
      span.requests.push(request);
    } else spans.push({ range: [from, to], requests: [request] });
  }
  return spans;
}
