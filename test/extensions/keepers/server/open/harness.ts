/** One instance of a keeper for anybody, which a test calls as its peers would. */
import { expect } from '@jest/globals';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { hashOfItem } from '../../../../../src/extensions/keepers/server/item-hash.ts';
import { OpenKeeper } from '../../../../../src/extensions/keepers/server/open/open-keeper.ts';
import type { Chain } from '../../../../../src/extensions/keepers/server/open/records.ts';
import type { PushSender } from '../../../../../src/extensions/keepers/server/open/push/push-sender.ts';
import { FILE_CHAIN, type Put } from '../../../../../src/extensions/keepers/wire.ts';
import { dataIn, encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { Subscriber } from '../../../../../src/runtime/host/subscriptions/incoming-subscriptions.ts';
import { countIn, type KeeperDatabase } from '../../../../../src/store/keeper/keeper-database.ts';
import { entriesUnder } from './storage/compliance.ts';
import { viewOf } from './storage/embedded.ts';
import { ManualClock, SetClock } from '../../../../support/clock.ts';
import { CHAIN } from '../fixtures/items.ts';
import { turn, until } from '../../../../support/until.ts';

export const SIZES = { maxBytes: 1_000_000, quotaBytes: 100_000, days: 400 };
export const DAY_MS = 86_400_000;
export const ITEM = new Uint8Array(9_000).fill(7);
export const NONE = new Uint8Array(0);

/** A peer's first two digits are its address range. */
export const peer = (range: number, number = 0): PeerId =>
  (range.toString(16).padStart(2, '0') + number.toString(16).padStart(62, '0')) as PeerId;
export const storeOf = (owner: PeerId): string => owner.slice(0, 2) + owner.slice(-30);
export const [ANN, BOB, FLOOD] = [peer(1), peer(2), 9];

/** Recounts the totals and the indexes from the content. */
export async function expectExactBooks(database: KeeperDatabase): Promise<void> {
  const count = async (prefix: string) => (await entriesUnder(database, prefix)).length;
  const total = async (prefix: string) =>
    (await entriesUnder(database, prefix)).reduce((sum, [, n]) => sum + countIn(n), 0);
  const sizeOf = async (kind: string): Promise<number> => {
    let bytes = 0;
    for (const [key, { length }] of await entriesUnder(database, `d/${kind}/`))
      bytes += length + (key.endsWith('/s') ? 0 : kind === 'shelf' ? 128 : 512);
    for (const [, head] of await entriesUnder(database, `/${kind}/`)) {
      const { chains = {} } = JSON.parse(Buffer.from(head).toString()) as { chains?: Record<string, Chain> };
      bytes += 512 * (1 + Object.keys(chains).length);
      // Data format 8 began with 512 bytes for each item, and its chains keep that charge.
      for (const { charge, first, last } of Object.values(chains))
        if (charge === undefined) bytes += (512 - 128) * (last + 1 - first);
    }
    return bytes;
  };
  const [stores, boxes, storeBytes] = [await count('/shelf/'), await count('d/letters/'), await sizeOf('shelf')];
  expect([await total('t/stores/'), await count('o/')]).toEqual([stores, stores]);
  expect([await total('t/boxes/'), await count('w/')]).toEqual([boxes, boxes]);
  const registrations = await entriesUnder(database, 'p/');
  const pushBytes = registrations.reduce((sum, [, record]) => {
    const { target, blocked, unheard } = JSON.parse(Buffer.from(record).toString()) as Record<string, unknown>;
    return sum + 512 + JSON.stringify([target, blocked, unheard]).length;
  }, 0);
  expect([await total('t/registrations/'), await count('r/')]).toEqual([registrations.length, registrations.length]);
  expect([await total('n/'), await total('t/bytes/')]).toEqual([
    storeBytes,
    storeBytes + pushBytes + (await sizeOf('letters')),
  ]);
}

export class Instance {
  readonly timers = new ManualClock();
  readonly clock = new SetClock(this.timers);
  readonly reported = new Set<string>();
  readonly failures: (string | undefined)[] = [];
  readonly subscribers: Subscriber[] = [];
  readonly database: KeeperDatabase;
  /** Only the test gives hints. */
  hint!: (guard: string) => void;
  running!: OpenKeeper;
  readonly #begun = new Set<string>();

  constructor(database: KeeperDatabase) {
    this.database = { ...viewOf(database), onHint: (listener) => (this.hint = listener) };
  }

  async start(sizes = SIZES, pushSender?: PushSender): Promise<this> {
    (this.running as OpenKeeper | undefined)?.close();
    this.running = new OpenKeeper(this.database, sizes, {
      clock: this.clock,
      pushSender,
      about: () => ({}),
      rangeOf: (id) => id.slice(0, 2),
      refused: (_peer, reason) => this.reported.add(reason),
      onFailure: (error) => this.failures.push(error?.message),
    });
    await this.running.start();
    await this.running.tidy();
    return this;
  }

  get bytes(): number {
    return this.running.gauges.bytes;
  }

  poke(src: PeerId, mark: string, data: unknown): Promise<string | undefined> {
    return new Promise((answer) => this.running.poked('', src, mark, encodePayload(data), answer));
  }

  /** @returns a list that grows with each fact. Rejects with a refusal */
  watch(path: string, src = ANN): Promise<{ mark: string; data: unknown }[]> {
    const facts: { mark: string; data: unknown }[] = [];
    const subscriber = new Subscriber(src, path, {
      fact: ({ mark, payload }) => void facts.push({ mark, data: dataIn(payload) }),
      kicked: () => undefined,
    });
    this.subscribers.push(subscriber);
    return new Promise((resolve, reject) =>
      this.running.watched('', subscriber, (refused) => {
        if (refused !== undefined) return reject(new Error(refused));
        subscriber.open();
        resolve(facts);
      }),
    );
  }

  async count(path: string, mark: string, src: PeerId): Promise<number> {
    const facts = await this.watch(path, src);
    // A peer's requests run in order, so the visit is recorded after this one.
    await this.poke(src, 'took', []);
    return facts.filter((fact) => fact.mark === mark).length;
  }

  passDays(days: number): Promise<void> {
    this.clock.jump(days * DAY_MS);
    return this.running.tidy();
  }

  /** Lets the timers run. */
  until(holds: () => boolean): Promise<void> {
    return until(holds, () => {
      this.timers.advance(100);
      return turn();
    });
  }

  async put(src: PeerId, given: Partial<Put> = {}): Promise<string | undefined> {
    const { shelf = storeOf(src), chain = CHAIN } = given;
    const after = this.#begun.has(shelf + chain) ? hashOfItem(ITEM) : '';
    const put = { shelf, chain, after, item: ITEM, summary: NONE, mark: '', whole: 0, ...given };
    const refusal = await this.poke(src, 'put', put);
    if (refusal === undefined) this.#begun.add(shelf + chain);
    return refusal;
  }

  /** Uploads until the keeper is full for this peer. @returns the number of accepted items */
  async fill(src: PeerId, given: Partial<Put> = {}): Promise<number> {
    for (let count = 0; count < 200; count += 1) {
      const refusal = await this.put(src, given);
      if (refusal === undefined) continue;
      expect(refusal).toBe('full');
      return count;
    }
    return Infinity;
  }

  post(src: PeerId, to: PeerId): Promise<string | undefined> {
    return this.poke(src, 'post', { to, bytes: Uint8Array.of(1), shelf: '' });
  }

  items(owner: PeerId): Promise<number> {
    return this.count(`/shelf/${storeOf(owner)}/${CHAIN}/0`, 'item', owner);
  }

  /** Uploads a file of one part, and closes its store. */
  async putFile(src: PeerId, digit: number): Promise<string | undefined> {
    const shelf = `${digit}`.repeat(32);
    return (await this.put(src, { shelf, chain: FILE_CHAIN })) ?? this.poke(src, 'close', shelf);
  }

  /** Which of the files 0 to 9 are there. Reading them is no visit. */
  async files(): Promise<number[]> {
    const digits = [...Array(10).keys()];
    const parts = digits.map((digit) => this.count(`/shelf/${`${digit}`.repeat(32)}/${FILE_CHAIN}/0`, 'item', ANN));
    const counts = await Promise.all(parts);
    return digits.filter((digit) => counts[digit] === 1);
  }

  boxes(to: PeerId): Promise<number> {
    return this.count(`/letters/${to}`, 'letter', to);
  }
}
