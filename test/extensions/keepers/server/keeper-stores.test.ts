/** Whose share of a keeper's room a group takes up, and what it refuses when it is full. */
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

test('all devices of a person count as one friend', () => {
  const stores = new KeeperStores(KEEPER_STORE_LIMITS, [], (device) => device.replace(/'.*/, ''));
  for (const by of ["Ann's phone", "Ann's laptop", 'Bob']) {
    const given = { shelf: by, chain: 'log', after: '', item: new Uint8Array(9), summary: new Uint8Array(0), mark: '' };
    stores.put(by as PeerId, () => true, { ...given, whole: 0 }, '1', 0);
  }
  expect(stores.friends).toBe(2);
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

  put(
    by: string,
    storeId: string,
    bytes: number,
    chain = storeId.endsWith('.jpg') ? FILE_CHAIN : 'log',
  ): string | undefined {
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

test('a full keeper refuses, keeps all that it has confirmed, and takes uploads again once it has room', () => {
  const keeper = new Filling({ maxBytes: 100_000 });
  keeper.put('Ann', 'a.jpg', 20_000);
  keeper.put('Ann', 'old', 30_000);
  keeper.stores.close('old');
  keeper.put('Ann', 'trip', 40_000);
  keeper.restart();
  const { bytes } = keeper.stores;
  expect([keeper.put('Ann', 'trip', 15_000), keeper.put('Bob', 'home', 15_000)]).toEqual(['full', 'full']);
  expect([keeper.left('a.jpg', 'old', 'trip'), keeper.stores.bytes]).toEqual([['a.jpg', 'old', 'trip'], bytes]);
  keeper.stores.release('Ann' as PeerId, 'a.jpg');
  expect(keeper.put('Bob', 'home', 15_000)).toBeUndefined();
});

test('files leave a quarter of the bytes and of the stores to messages', () => {
  const [small, few] = [new Filling({ maxBytes: 100_000 }), new Filling({ maxStores: 4 })];
  const bySize = [small.put('Ann', '1.jpg', 70_000), small.put('Ann', '2.jpg', 9_000), small.put('Ann', 'trip', 9_000)];
  expect(bySize).toEqual([undefined, 'full', undefined]);
  const byCount = ['1.jpg', '2.jpg', '3.jpg', '4.jpg', 'trip', 'home'].map((name) => few.put('Ann', name, 9));
  expect(byCount).toEqual([undefined, undefined, undefined, 'full', undefined, 'full']);
});

test('a group whose messages fill the keeper can still admit and remove', () => {
  const keeper = new Filling({ maxBytes: 100_000 });
  keeper.put('Ann', 'trip', 99_000);
  expect([keeper.put('Ann', 'trip', 2_000), keeper.put('Ann', 'trip', 2_000, 'roll')]).toEqual(['full', undefined]);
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
