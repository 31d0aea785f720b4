/** The tests that every `KeeperDatabase` must pass. */
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import {
  bytesOf,
  countIn,
  only,
  PAGE_BYTES,
  PAGE_ENTRIES,
  pagesOf,
  textOf,
  under,
  type Commit,
  type Entry,
  type KeeperDatabase,
} from '../../../../../../src/store/keeper/keeper-database.ts';

/** Makes an empty database. @returns a function that connects one more instance */
export type CreateDatabase = () => Promise<() => Promise<KeeperDatabase>>;

export const ALWAYS = { guard: 'never-written', was: undefined };
const entries = (...keys: string[]): Entry[] => keys.map((key) => [key, bytesOf(key)]);

export async function entriesUnder(database: KeeperDatabase, prefix: string): Promise<Entry[]> {
  const all: Entry[] = [];
  for await (const page of pagesOf(database, under(prefix))) all.push(...page);
  return all;
}

export function databaseCompliance(create: CreateDatabase): void {
  describe('the storage of a keeper', () => {
    let a: KeeperDatabase;
    let b: KeeperDatabase;
    beforeEach(async () => {
      const connect = await create();
      [a, b] = await Promise.all([connect(), connect()]);
    });
    afterEach(() => Promise.all([a.close(), b.close()]));
    const write = (commit: Partial<Commit>): Promise<boolean> => a.commit({ ...ALWAYS, ...commit });
    const keys = async (): Promise<string[]> => (await entriesUnder(b, 'x')).map(([key]) => key);

    test('returns any bytes in the order of the keys, and tells an empty value from none', async () => {
      const all = Uint8Array.from({ length: 256 }, (_, byte) => byte);
      await write({
        puts: [
          ['all', all],
          ['empty', bytesOf('')],
        ],
      });
      const found = await b.get(['empty', 'none', 'all', 'empty']);
      expect(found.map((value) => value && [...value])).toEqual([[], undefined, [...all], []]);
      expect(await b.get([])).toEqual([]);
      expect(await b.commit({ guard: 'empty', was: undefined })).toBe(false);
      expect(await b.commit({ guard: 'none', was: bytesOf('') })).toBe(false);
      expect(await b.commit({ guard: 'empty', was: bytesOf('') })).toBe(true);
    });

    test('sorts keys by their bytes, and a range includes only its start', async () => {
      const sorted = ['x', 'x"', "x'", 'x/', 'x/0', 'x0', 'xB', 'x\\', 'xa', 'x}'];
      await write({ puts: entries(...sorted).reverse() });
      expect(await keys()).toEqual(sorted);
      expect((await b.range('x/', 'x0')).map(([, value]) => textOf(value))).toEqual(['x/', 'x/0']);
      expect([await b.range('x0', 'x0'), await b.range('xa', 'x')]).toEqual([[], []]);
    });

    test.each([
      [2_500, 1],
      [80, 32_000],
    ])('gives %d values of %d bytes in bounded pages', async (count, bytes) => {
      const names = Array.from({ length: count }, (_, i) => `x${10_000 + i}`);
      await write({ puts: names.map((name) => [name, new Uint8Array(bytes)]) });
      expect((await b.range(...under('x'))).length).toBeLessThanOrEqual(Math.min(PAGE_ENTRIES, PAGE_BYTES / bytes + 1));
      expect(await keys()).toEqual(names);
      await write({ clears: [under('x')] });
      expect(await keys()).toEqual([]);
    });

    test('clears before it puts, and does nothing if the guard has changed', async () => {
      await write({ puts: entries('x1', 'x1/', 'x2/a', 'x2/b') });
      const change = {
        guard: 'x1',
        clears: [only('x1'), under('x2/')],
        puts: entries('x2/b'),
        adds: [['x3', 1] as const],
      };
      expect(await write({ ...change, was: bytesOf('x2') })).toBe(false);
      expect(await keys()).toEqual(['x1', 'x1/', 'x2/a', 'x2/b']);
      expect(await write({ ...change, was: bytesOf('x1') })).toBe(true);
      expect(await keys()).toEqual(['x1/', 'x2/b', 'x3']);
    });

    test('lets exactly one of many racing commits win', async () => {
      const race = (i: number) => (i % 2 ? a : b).commit({ guard: 'g', was: undefined, puts: entries('g', `x${i}`) });
      const won = await Promise.all(Array.from({ length: 20 }, (_, i) => race(i)));
      expect(won.filter(Boolean)).toHaveLength(1);
      expect(await keys()).toEqual([`x${won.indexOf(true)}`]);
    });

    test('counts exactly under concurrent commits, shows none by half, and deletes a counter at 0', async () => {
      const amount = 2 ** 33;
      const adds = [['x1', amount] as const, ['x2', -amount] as const];
      const work = async (i: number): Promise<void> => {
        for (let round = 0; round < 5; round += 1) {
          await (i % 2 ? a : b).commit({ guard: `g${i}`, was: undefined, adds: i % 3 ? adds : adds.toReversed() });
          const [up, down] = await b.get(['x1', 'x2']);
          expect(countIn(up)).toBe(-countIn(down));
        }
      };
      await Promise.all(Array.from({ length: 8 }, (_, i) => work(i)));
      await write({ adds: [['x1', -40 * amount]] });
      expect(await keys()).toEqual(['x2']);
    });
  });
}
