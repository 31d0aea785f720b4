import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import * as z from 'zod';
import { HearsayError, withGossip, type ObjectRules } from '../../../../src/index.ts';
import { AppLogView } from '../../../../src/extensions/in-group/app-log-view.ts';
import { pairIn, PLACES } from './pair.ts';
import { List } from './shared.ts';

afterEach(() => void jest.restoreAllMocks());

function listOf(items: readonly string[], more: (list: List) => ObjectRules<false> = () => ({ existing: 'discard' })) {
  const list = new List();
  list.load(items);
  const shared = withGossip(list, { methods: { add: z.string() }, reset: () => list.load([]), hops: 1, ...more(list) });
  return Object.assign(list, { shared });
}

const adopting = (list: List): ObjectRules<false> => ({ adopt: () => list.items.map((item) => ['add', item]) });
const fail = (): never => {
  throw new Error('no');
};

describe.each(PLACES)('%s', (place) => {
  test('`adopt` shares the earlier data once', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const lists = [listOf([]), listOf(['a', 'b'], adopting), listOf(['a', 'b'], adopting)] as const;
    await run(bob, lists[0].shared);
    await run(ann, lists[1].shared);
    await ann.stop();
    await run(await ann.start(), lists[2].shared);
    await world.settle();
    expect(lists.map(({ items }) => items.join())).toEqual(['a,b', 'a,b', 'a,b']);
  });

  test('`adopt` takes more than 16 MiB', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const items = Array.from({ length: 290 }, (_, n) => String(n).padEnd(60_000));
    const [atAnn, atBob] = [listOf(items, adopting), listOf([])];
    await run(bob, atBob.shared);
    await run(ann, atAnn.shared);
    await world.settle();
    for (const list of [atAnn, atBob]) expect(list.items.map(Number)).toEqual(items.map(Number));
  });

  test('`adopt` takes more calls than may wait for the disk', async () => {
    const { ann, run } = await pairIn(place);
    await ann.stop();
    const items = Array.from({ length: 300 }, (_, n) => String(n));
    const list = listOf(items, adopting);
    await run(await ann.start({ limits: { maxQueuedEvents: 100 } }), list.shared);
    expect([list.items, list.adds]).toEqual([items, 300]);
  });

  test('`adopt` does not run for an app that has run without it', async () => {
    const { world, ann, run } = await pairIn(place);
    await world.until((await run(ann, listOf([]).shared)).close());
    await ann.stop();
    await run(await ann.start(), listOf([], () => ({ adopt: fail })).shared);
  });

  test('a failed `adopt` touches nothing, and the next start is still the first', async () => {
    const { ann, run } = await pairIn(place);
    const error = new HearsayError('HEARSAY_BAD_CONFIG', { field: 'mine', message: 'no' });
    let adopt = (): unknown => {
      throw error;
    };
    const list = listOf(['a'], () => ({ adopt: () => adopt() as never }));
    await expect(run(ann, list.shared)).rejects.toBe(error);
    adopt = () => ['a', 7].map((item) => ['add', item]);
    await expect(run(ann, list.shared)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    for (const bad of [undefined, Promise.resolve([]), ['add', 'a'], [['remove', 'a']], [['add', 'a', 'b']]]) {
      adopt = () => bad;
      await expect(run(ann, list.shared)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'adopt' });
    }
    expect([list.items, list.adds]).toEqual([['a'], 0]);
    await ann.stop();
    adopt = () => [['add', 'a']];
    await run(await ann.start(), list.shared);
    expect([list.items, list.adds]).toEqual([['a'], 1]);
  });

  /** Ann's first start is killed at its first `reset`. */
  async function killedAtReset(rules: typeof adopting) {
    const pair = await pairIn(place);
    const { ann, run } = pair;
    const [disk, raw] = [new MemoryLevel(), { keyEncoding: 'view', valueEncoding: 'view' }];
    const reset = async (): Promise<void> => {
      for (const [key, value] of await ann.store.iterator(raw).all()) await disk.put(key, value, raw);
      throw new Error('killed');
    };
    const { shared } = listOf(['a', 'b'], (list) => ({ ...rules(list), reset }));
    await expect(run(ann, shared)).rejects.toThrow('killed');
    await ann.stop();
    ann.store = disk;
    await ann.start();
    return pair;
  }

  test.each([[[]], [['a', 'b']]])('a kill at the first `reset` that leaves %j costs no adopted call', async (left) => {
    const { world, ann, bob, run } = await killedAtReset(adopting);
    const [atAnn, atBob] = [listOf(left, adopting), listOf([])];
    await run(ann, atAnn.shared);
    await run(bob, atBob.shared);
    await world.settle();
    expect([atAnn.items.join(), atBob.items.join()]).toEqual(['a,b', 'a,b']);
  });

  test("`existing: 'discard'` erases the earlier data, and shares none", async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const [atAnn, atBob] = [listOf(['a']), listOf([])];
    await run(ann, atAnn.shared);
    await run(bob, atBob.shared);
    await world.settle();
    expect([atAnn.items, atBob.items]).toEqual([[], []]);
  });
});

test("adopted calls sort after the group's, and a start that logged half of them is completed", async () => {
  const { world, ann, bob, run } = await pairIn('in a group');
  const [atAnn, atBob] = [listOf(['a', 'b'], adopting), listOf([...'123456789'], adopting)];
  await run(bob, atBob.shared);
  await world.settle();
  jest.spyOn(AppLogView.prototype, 'appendBatched').mockRejectedValueOnce(new Error('full'));
  await expect(run(ann, atAnn.shared)).rejects.toThrow('full');
  expect(atAnn.items).toEqual(['a', 'b']);
  await run(ann, atAnn.shared);
  await world.settle();
  expect([atAnn.items.join(''), atBob.items.join('')]).toEqual(['123456789ab', '123456789ab']);
});

test.each([
  ['1,000 calls', 1_001, 1],
  ['8 MiB', 140, 60_000],
])('under `pass`, a start refuses to adopt more than %s, and touches nothing', async (_name, length, bytes) => {
  const { world, ann, bob, run } = await pairIn('among friends');
  const items = Array.from({ length }, (_, n) => String(n).padEnd(bytes));
  const atAnn = listOf(items, (list) => ({ ...adopting(list), pass: true, hops: 3 }));
  const atBob = listOf([]);
  await run(bob, atBob.shared);
  await expect(run(ann, atAnn.shared)).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED', field: 'adopt' });
  expect([atAnn.items.length, atAnn.adds]).toEqual([length, 0]);
  atAnn.load(items.slice(0, 3));
  await run(ann, atAnn.shared);
  await world.settle(600_000);
  expect(atBob.items.map(Number)).toEqual([0, 1, 2]);
});
