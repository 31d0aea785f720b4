/**
 * The storage of a keeper for anybody inside its node's own database, in a key range that no start reads. Commits that
 * arrive during a write share the next one. They bypass the journal, so a purge has only LevelDB's files to clean.
 */
import type { Clock } from '../../../../../base/clock.ts';
import { HearsayError } from '../../../../../base/errors.ts';
import { KeyedMutex } from '../../../../../base/util/keyed-mutex.ts';
import { readsSynchronously } from '../../../../../store/cold-values.ts';
import {
  checkedValue,
  put,
  storeError,
  VIEW,
  type Operation,
} from '../../../../../store/database/abstract-level-operations.ts';
import {
  keeperKey,
  keeperName,
  readPage,
  writeBatch,
  type DirectAccess,
} from '../../../../../store/keeper/direct-access.ts';
import {
  bytesOf,
  countIn,
  past,
  type Commit,
  type Entry,
  type KeeperDatabase,
  type KeyRange,
} from '../../../../../store/keeper/keeper-database.ts';
import { purgeRequest, RangePurger } from './range-purger.ts';

type Value = Uint8Array | undefined;
/** The effect of a batch's commits so far, by key. */
type Overlay = Map<string, Value>;

interface Batch {
  readonly commits: Commit[];
  readonly results: Promise<readonly boolean[]>;
}

const WHAT = 'a record of the keeper';

export class EmbeddedDatabase implements KeeperDatabase {
  readonly #access: DirectAccess;
  readonly #purger: RangePurger;
  /** Queues in front of the store's mutex, which wakes all its waiters at each release. */
  readonly #queue = new KeyedMutex();
  #openBatch: Batch | undefined;
  #isClosed = false;

  constructor(access: DirectAccess, clock: Clock) {
    this.#access = access;
    this.#purger = new RangePurger(access, this, clock);
    this.#purger.wake();
  }

  get(keys: readonly string[]): Promise<readonly Value[]> {
    // One key needs no snapshot, so it need not wait for a write.
    const isDirect = keys.length === 1 && !this.#isClosed && this.#access.db.status === 'open';
    const read = (): Promise<Value[]> => Promise.all(keys.map((key) => this.#valueOf(key)));
    return isDirect ? read() : this.#inTurn(() => this.#access.behind.read(read));
  }

  range(from: string, to: string, pageBytes?: number): Promise<readonly Entry[]> {
    return this.#inTurn(async () => {
      const page = await readPage(this.#access, keeperKey(from), keeperKey(to), pageBytes);
      return page.map(([key, value]) => [keeperName(key), value]);
    });
  }

  async commit(commit: Commit): Promise<boolean> {
    this.#openBatch ??= this.#newBatch();
    const { commits, results } = this.#openBatch;
    const index = commits.push(commit) - 1;
    const isApplied = (await results)[index] === true;
    if (isApplied && commit.purges !== undefined) this.#purger.wake();
    return isApplied;
  }

  /** Leaves the node's database open. */
  async close(): Promise<void> {
    await this.#purger.close();
    this.#isClosed = true;
    await this.#queue.run('', () => Promise.resolve());
  }

  #inTurn<T>(task: () => Promise<T>): Promise<T> {
    if (!this.#isClosed) return this.#queue.run('', task);
    return Promise.reject(new HearsayError('HEARSAY_CLOSED', { field: 'store', message: 'The store is closed.' }));
  }

  #newBatch(): Batch {
    const commits: Commit[] = [];
    const write = async (): Promise<boolean[]> => {
      this.#openBatch = undefined;
      const results: boolean[] = [];
      await writeBatch(this.#access, async () => {
        const overlay: Overlay = new Map();
        for (const commit of commits) results.push(await this.#apply(commit, overlay));
        return Array.from(overlay, operationOf);
      });
      return results;
    };
    return { commits, results: this.#inTurn(write) };
  }

  async #apply({ guard, was, clears = [], puts = [], adds = [], purges }: Commit, overlay: Overlay): Promise<boolean> {
    const current = (key: string): Value | Promise<Value> => (overlay.has(key) ? overlay.get(key) : this.#valueOf(key));
    if (!isSame(await current(guard), was)) return false;
    for (const range of clears) for (const key of await this.#keysIn(range, overlay)) overlay.set(key, undefined);
    for (const [key, value] of puts) overlay.set(key, value);
    for (const [key, amount] of adds) {
      const count = countIn(await current(key)) + amount;
      overlay.set(key, count === 0 ? undefined : bytesOf(String(count)));
    }
    if (purges !== undefined && this.#purger.canPurge) overlay.set(...purgeRequest(purges));
    return true;
  }

  async #keysIn([from, to]: KeyRange, overlay: Overlay): Promise<readonly string[]> {
    if (to === past(from)) return [from];
    const stored = await this.#access.db.keys<Uint8Array>({ gte: keeperKey(from), lt: keeperKey(to), ...VIEW }).all();
    return [...stored.map(keeperName), ...[...overlay.keys()].filter((key) => key >= from && key < to)];
  }

  async #valueOf(name: string): Promise<Value> {
    const { db, unreadable } = this.#access;
    const key = keeperKey(name);
    try {
      // The way through the thread pool costs several times the CPU of the read.
      const stored = readsSynchronously(db)
        ? db.getSync<Uint8Array, Uint8Array>(key, VIEW)
        : await db.get<Uint8Array, Uint8Array>(key, VIEW);
      return stored && checkedValue(key, stored, WHAT);
    } catch (error) {
      throw unreadable(storeError(error));
    }
  }
}

function operationOf([name, value]: readonly [string, Value]): Operation {
  return value === undefined ? { type: 'del', key: keeperKey(name) } : put(keeperKey(name), value);
}

function isSame(a: Value, b: Value): boolean {
  if (a === undefined || a.length !== b?.length) return a === b;
  for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at]) return false;
  return true;
}
