/** Whose share of a keeper's room a group takes up, and who loses something when it is full. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { KEEPER_STORE_LIMITS } from '../../../../src/extensions/keepers/server/keeper-agent.ts';
import {
  KeeperStores,
  type KeeperOutcome,
  type KeeperRecord,
  type KeeperStoreLimits,
} from '../../../../src/extensions/keepers/server/keeper-stores.ts';
import { FILE_CHAIN } from '../../../../src/extensions/keepers/wire.ts';

test('all devices of a person have one share of the quota', () => {
  const stores = new KeeperStores({ ...KEEPER_STORE_LIMITS, maxBytes: 12_000 }, [], (device) =>
    device.replace(/'.*/, ''),
  );
  const put = (by: string, item: string, after: string, bytes: number): void => {
    const given = { shelf: by, chain: 'log', after, item: new Uint8Array(bytes), summary: new Uint8Array(0), mark: '' };
    expect(typeof stores.put(by as PeerId, () => true, { ...given, whole: 0 }, item, 0)).toBe('object');
  };
  put("Ann's phone", '1', '', 3_000);
  put("Ann's laptop", '1', '', 3_000);
  put('Bob', '1', '', 2_000);
  expect(stores.friends).toBe(2);
  put('Bob', '2', '1', 2_500);
  put('Bob', '3', '2', 500);
  const left = (by: string): readonly number[] => stores.after(by, 'log', 0);
  expect([left('Bob'), left("Ann's phone").length + left("Ann's laptop").length]).toEqual([[1, 2, 3], 1]);
});

test('if the keeper drops the friend who began a store, another friend takes it over, and a stranger cannot', () => {
  const stores = new KeeperStores(KEEPER_STORE_LIMITS);
  const put = (by: string, item: string, after: string, friends: readonly string[]): unknown => {
    const given = { shelf: 'trip', chain: 'log', after, item: new Uint8Array(9), summary: new Uint8Array(0), mark: '' };
    return stores.put(by as PeerId, (peer) => friends.includes(peer), { ...given, whole: 0 }, item, 0);
  };
  put('Ann', '1', '', ['Ann', 'Bob']);
  const before = stores.bytes;
  expect(put('Dan', '2', '1', ['Bob'])).toBe('forbidden');
  expect(put('Bob', '2', '1', ['Bob'])).toMatchObject({
    changes: expect.arrayContaining([{ key: 'shelf/trip', value: ['Bob', 0, false] }]),
  });
  expect(typeof put('Dan', '3', '2', ['Bob'])).toBe('object');
  expect([stores.friends, stores.bytes]).toEqual([1, before + 2 * (9 + 128)]);
});

test('after a restart everything stands in its position, in whatever order the disk gives it', () => {
  const stores = new KeeperStores(KEEPER_STORE_LIMITS);
  const disk = new Map<string, KeeperRecord>();
  const put = (chain: string, number: number): void => {
    const [item, summary] = [new Uint8Array(number), new Uint8Array(number === 12 ? 7 : 0)];
    const given = {
      shelf: 'trip',
      chain,
      item,
      after: number === 1 ? '' : `${number - 1}`,
      summary,
      mark: '',
      whole: 0,
    };
    const outcome = stores.put('Ann' as PeerId, () => true, given, `${number}`, 0) as KeeperOutcome;
    for (const { key, value } of outcome.changes)
      disk.set(key, { key, value, bytes: value instanceof Uint8Array ? value.length : 9 });
  };
  for (const chain of ['log', 'map']) for (let number = 1; number <= 12; number += 1) put(chain, number);
  const again = new KeeperStores(
    KEEPER_STORE_LIMITS,
    [...disk.values()].sort((a, b) => (a.key < b.key ? -1 : 1)),
  );
  expect([again.bytes, again.state('trip')]).toEqual([stores.bytes, stores.state('trip')]);
  expect(again.after('trip', 'map', 8)).toEqual([9, 10, 11, 12]);
});

/** A keeper whose clock moves on with each put. A store whose name ends in `.jpg` holds a file. */
class Filling {
  stores: KeeperStores;
  readonly #limits: KeeperStoreLimits;
  readonly #disk = new Map<string, KeeperRecord>();
  #nowMs = 0;

  constructor(limits: Partial<KeeperStoreLimits>) {
    this.#limits = { ...KEEPER_STORE_LIMITS, ...limits };
    this.stores = new KeeperStores(this.#limits);
  }

  put(by: string, storeId: string, bytes: number): string | undefined {
    const chain = storeId.endsWith('.jpg') ? FILE_CHAIN : 'log';
    const after = this.stores.state(storeId).chains[chain]?.[1] ?? '';
    const put = {
      shelf: storeId,
      chain,
      after,
      item: new Uint8Array(bytes),
      summary: new Uint8Array(0),
      mark: '',
      whole: 0,
    };
    this.#nowMs += 1;
    const outcome = this.stores.put(by as PeerId, () => true, put, `${this.#nowMs}`, this.#nowMs);
    if (typeof outcome === 'string') return outcome;
    for (const { key, value } of outcome.changes)
      if (value === undefined) this.#disk.delete(key);
      else this.#disk.set(key, { key, value, bytes: value instanceof Uint8Array ? value.length : 9 });
    return undefined;
  }

  restart(): void {
    this.stores = new KeeperStores(this.#limits, [...this.#disk.values()].reverse());
  }

  /** Those of the stores that have an item. */
  left(...names: readonly string[]): readonly string[] {
    return names.filter((name) => [FILE_CHAIN, 'log'].some((chain) => this.stores.after(name, chain, 0).length > 0));
  }
}

test('a full keeper drops the oldest files of the person who uses most, not the largest, and no message', () => {
  const keeper = new Filling({ maxBytes: 100_000 });
  keeper.put('Bob', 'bob.jpg', 10_000);
  keeper.put('Ann', 'trip', 30_000);
  for (const name of ['1.jpg', '2.jpg', '3.jpg', '4.jpg']) keeper.put('Ann', name, 10_000);
  keeper.restart();
  keeper.put('Ann', 'new.jpg', 32_000);
  const left = keeper.left('bob.jpg', 'trip', '1.jpg', '2.jpg', '3.jpg', '4.jpg', 'new.jpg');
  expect(left).toEqual(['bob.jpg', 'trip', '3.jpg', '4.jpg', 'new.jpg']);
});

test('a file that has no room beside the messages goes whole, and its writer learns that', () => {
  const keeper = new Filling({ maxBytes: 50_000 });
  keeper.put('Ann', 'trip', 30_000);
  expect([1, 2, 3].map(() => keeper.put('Ann', 'a.jpg', 12_000))).toEqual([undefined, undefined, 'closed']);
  expect(keeper.left('trip', 'a.jpg')).toEqual(['trip']);
  expect(keeper.stores.state('a.jpg')).toEqual({ isClosed: true, chains: {} });
});

test('without files, the messages from before a new secret go first', () => {
  const keeper = new Filling({ maxBytes: 50_000 });
  keeper.put('Ann', 'old', 15_000);
  keeper.stores.close('old');
  for (const bytes of [20_000, 20_000]) keeper.put('Ann', 'new', bytes);
  expect([keeper.left('old'), keeper.stores.after('new', 'log', 0)]).toEqual([[], [1, 2]]);
});

test('small files give up their stores for those of groups, and groups for nothing', () => {
  const keeper = new Filling({ maxStores: 3 });
  for (const name of ['1.jpg', '2.jpg', 'trip', 'home']) expect(keeper.put('Ann', name, 9)).toBeUndefined();
  expect(keeper.left('1.jpg', '2.jpg', 'trip', 'home')).toEqual(['2.jpg', 'trip', 'home']);
  expect([keeper.put('Ann', 'club', 9), keeper.put('Ann', '3.jpg', 9)]).toEqual([undefined, 'full']);
});

test('only the person who put a file there can delete it, and nobody can delete the store of a group', () => {
  const keeper = new Filling({});
  for (const name of ['trip', 'a.jpg']) keeper.put('Ann', name, 9);
  const release = (by: string, storeId: string): unknown => keeper.stores.release(by as PeerId, storeId);
  expect([release('Mal', 'a.jpg'), release('Ann', 'trip'), release('Mal', 'b.jpg')]).toEqual([
    'not-yours',
    'not-yours',
    [],
  ]);
  expect(release('Ann', 'a.jpg')).toContainEqual({ key: `item/a.jpg/${FILE_CHAIN}/1`, value: undefined });
  expect(keeper.left('trip', 'a.jpg')).toEqual(['trip']);
});
