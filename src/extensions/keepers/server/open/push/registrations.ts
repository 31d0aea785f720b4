/**
 * The records of Web Push. Each change is a compare-and-swap, with the indexes and the totals in the same commit. They
 * lie outside the range of heads, whose scans expect only stores and mailboxes.
 *
 *     p/<device>                       a registration, as JSON
 *     q/<service>/<time>/<device>      indexes those with a push to send
 *     r/<day>/<device>                 indexes all by their last renewal
 */
import { HearsayError } from '../../../../../base/errors.ts';
import {
  bytesOf,
  only,
  pagesOf,
  textOf,
  under,
  type Commit,
  type Entry,
  type KeeperDatabase,
} from '../../../../../store/keeper/keeper-database.ts';
import { OVERHEAD_BYTES } from '../../../wire.ts';
import { DAY_MS } from '../../store-rules.ts';
import { MAX_RACES, type Heads } from '../heads.ts';
import { lastPartOf, padded } from '../records.ts';
import { dueMsOf, type Registered } from './push-rules.ts';

export interface Update {
  readonly before: Registered | undefined;
  readonly after: Registered | undefined;
}

export interface Queued {
  readonly key: string;
  readonly device: string;
  readonly dueMs: number;
}

type Rule = (was: Registered | undefined) => Registered | undefined;

const RECORDS = 'p/';
const BY_DAY = 'r/';
const NOTHING = new Uint8Array(0);

const queueOf = (service: string): string => `q/${service}/`;

export class Registrations {
  readonly #database: KeeperDatabase;
  readonly #totals: Heads['totals'];

  constructor({ database, totals }: Heads) {
    this.#database = database;
    this.#totals = totals;
  }

  async of(devices: readonly string[]): Promise<readonly (Registered | undefined)[]> {
    return (await this.#database.get(devices.map((device) => RECORDS + device))).map(registeredIn);
  }

  /** The first page of a service's pushes, by the time at which they are due. */
  async queued(service: string): Promise<readonly Queued[]> {
    const page = await this.#database.range(...under(queueOf(service)));
    return page.map(([key]) => ({ key, device: lastPartOf(key), dueMs: Number(key.split('/').at(-2)) }));
  }

  /**
   * @param rule may be called again, with a newer record
   * @param indexKey led to this device. The repair of a damaged database may have left it without its record
   */
  async update(device: string, rule: Rule, indexKey?: string): Promise<Update> {
    const guard = RECORDS + device;
    for (let races = 0; races < MAX_RACES; races += 1) {
      const [was] = await this.#database.get([guard]);
      const before = registeredIn(was);
      const update = { before, after: rule(before) };
      const isStray = indexKey !== undefined && !indexOf(device, before).includes(indexKey);
      if (isStray) await this.#database.commit({ guard, was, clears: [only(indexKey)] });
      if (update.after === before) return update;
      if (!(await this.#database.commit(commitOf(device, was, update)))) continue;
      for (const [total, amount] of growthOf(update)) this.#totals[total] += amount;
      return update;
    }
    const message = 'Other instances keep changing a registration for push. Try again.';
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message });
  }

  /** @returns the bytes that this has freed */
  async delete(device: string): Promise<number> {
    return chargeOf((await this.update(device, () => undefined)).before);
  }

  /** Deletes those that were last renewed before the day of this time. */
  async expire(oldestMs: number, signal: AbortSignal): Promise<void> {
    const day = Math.max(0, Math.floor(oldestMs / DAY_MS));
    for await (const page of pagesOf(this.#database, [BY_DAY, BY_DAY + padded(day)]))
      for (const [key] of page) {
        signal.throwIfAborted();
        await this.update(lastPartOf(key), (was) => (was !== undefined && was.day >= day ? was : undefined), key);
      }
  }

  /** Adds those that are missing here. @returns how many the source has */
  async copyFrom(source: KeeperDatabase, signal: AbortSignal | undefined): Promise<number> {
    let count = 0;
    for await (const page of pagesOf(source, under(RECORDS)))
      for (const [key, record] of page) {
        signal?.throwIfAborted();
        await this.update(lastPartOf(key), (was) => was ?? registeredIn(record));
        count += 1;
      }
    return count;
  }
}

/** The bytes that count against the store. Sending a push does not change them. */
export function chargeOf(one: Registered | undefined): number {
  return one === undefined ? 0 : OVERHEAD_BYTES + JSON.stringify([one.target, one.blocked, one.unheard]).length;
}

function registeredIn(record: Uint8Array | undefined): Registered | undefined {
  return record && (JSON.parse(textOf(record)) as Registered);
}

function growthOf({ before, after }: Update): readonly (readonly ['bytes' | 'registrations', number])[] {
  return [
    ['bytes', chargeOf(after) - chargeOf(before)],
    ['registrations', Number(after !== undefined) - Number(before !== undefined)],
  ];
}

function indexOf(device: string, one: Registered | undefined): readonly string[] {
  if (one === undefined) return [];
  const byDay = `${BY_DAY}${padded(one.day)}/${device}`;
  return one.isDue ? [byDay, `${queueOf(one.service)}${padded(dueMsOf(one))}/${device}`] : [byDay];
}

function commitOf(device: string, was: Uint8Array | undefined, update: Update): Commit {
  const guard = RECORDS + device;
  const oldIndex = indexOf(device, update.before);
  const newIndex = indexOf(device, update.after);
  const clears = oldIndex.filter((key) => !newIndex.includes(key)).map(only);
  const puts = newIndex.filter((key) => !oldIndex.includes(key)).map((key): Entry => [key, NOTHING]);
  const adds = growthOf(update)
    .filter(([, amount]) => amount !== 0)
    .map(([total, amount]) => [`t/${total}/${device.slice(-1)}`, amount] as const);
  return update.after === undefined
    ? { guard, was, clears: [...clears, only(guard)], adds, purges: only(guard) }
    : { guard, was, clears, puts: [...puts, [guard, bytesOf(JSON.stringify(update.after))]], adds };
}
