/** The calls of one turn share an event of their group, and each keeps the promises of a single call. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { withGossip } from '../../../src/index.ts';
import { DurableValues } from '../../../src/extensions/groups/broadcast/durable-values.ts';
import { SNAPSHOT_EVERY } from '../../../src/extensions/replicas/object/checkpoint-ladder.ts';
import { Timed, type Device } from '../groups/support/timed.ts';

afterEach(() => void jest.restoreAllMocks());

/** Runs a list whose method changes it and then throws on "bad". */
async function listAt(world: Timed, { node, trip }: Device) {
  const state = { items: [] as string[], applied: 0 };
  const add = (item: string): void => {
    state.items.push(item);
    state.applied += 1;
    if (item === 'bad') throw new Error('no');
  };
  const snapshot = { save: () => state.items, load: (items: string[]) => void (state.items = items) };
  const shared = withGossip(
    { add },
    { methods: { add: String }, reset: () => void (state.items = []), adopt: () => [], snapshot },
  );
  const app = await world.until(node.run('list', shared, { in: trip }));
  /** Makes all calls in one turn. @returns how each ends */
  const addAll = async (items: readonly string[]): Promise<unknown[]> =>
    (await world.until(Promise.allSettled(items.map(app.call.add)))).map((one) =>
      one.status === 'fulfilled' ? 'stored' : (one.reason as { code: string }).code,
    );
  return Object.assign(state, { app, addAll });
}

const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}`);

test('the calls of one turn are one commit at their author and at a member', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const [atAnn, atBob] = [await listAt(world, ann), await listAt(world, bob)];
  const commit = jest.spyOn(DurableValues.prototype, 'commit');
  await atAnn.addAll(numbers(100));
  await world.settle(1_000);
  const counts = commit.mock.calls.map(([changes]) => changes.filter(({ key }) => key.startsWith('m/')).length);
  expect([counts.filter((count) => count > 0), atBob.items]).toEqual([[100, 100], numbers(100)]);
});

test('the rollback of a call that throws keeps the earlier calls of its turn, each once', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const [atAnn, atBob] = [await listAt(world, ann), await listAt(world, bob)];
  const seen: string[] = [];
  atAnn.app.changed$.subscribe(() => seen.push(atAnn.items.join()));
  expect(await atAnn.addAll(['one', 'bad', 'two'])).toEqual(['stored', 'HEARSAY_AGENT_FAILED', 'stored']);
  await world.settle(1_000);
  expect([new Set(seen), atBob.items]).toEqual([new Set(['one,two']), ['one', 'two']]);
});

test('the calls of one turn stop at the limit of the group, which two apps share', async () => {
  const world = new Timed();
  const ann = await world.device('Ann', { limits: { maxSavedBytes: 2 ** 21 } });
  await ann.open();
  const list = await listAt(world, ann);
  const other = await world.until(
    ann.node.run('other', withGossip({ add: () => undefined }, { methods: { add: String } }), { in: ann.trip }),
  );
  const large = 'x'.repeat(50_000);
  const first = Array.from({ length: 6 }, () => other.call.add(large));
  const outcomes = await list.addAll([...Array<string>(6).fill(large), 'small']);
  await Promise.all(first);
  expect(outcomes).toEqual([...Array<string>(4).fill('stored'), 'HEARSAY_TOO_LARGE', 'HEARSAY_TOO_LARGE', 'stored']);
  expect(list.app.storage.usedBytes).toBeLessThanOrEqual(list.app.storage.maxBytes);
});

test('a snapshot that falls into a turn of calls loses none of them in a crash', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  const all = numbers(SNAPSHOT_EVERY + 120);
  const before = await listAt(world, ann);
  await before.addAll(all);
  const [killed, raw] = [new MemoryLevel(), { keyEncoding: 'view', valueEncoding: 'view' }];
  for (const [key, value] of await ann.store.iterator(raw).all()) await killed.put(key, value, raw);
  await ann.stop();
  ann.store = killed;
  const after = await listAt(world, await ann.start());
  expect([before.items, after.items, after.applied]).toEqual([all, all, 120]);
});

test('the calls of a turn that the disk refuses all fail, and leave the object as it is after a restart', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  const list = await listAt(world, ann);
  await list.addAll(['kept']);
  const batch = jest.spyOn(ann.store, 'batch').mockRejectedValue(new Error('full') as never);
  expect(await list.addAll(['one', 'two'])).toEqual(['HEARSAY_STORE_FAILED', 'HEARSAY_STORE_FAILED']);
  batch.mockRestore();
  await world.settle(5_000);
  await list.addAll(['later']);
  await ann.stop();
  const after = await listAt(world, await ann.start());
  for (const { items } of [list, after]) expect(items).toEqual(['kept', 'later']);
});

test.each([1, 5])('a message gets its receipt if %i calls follow it', async (calls) => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const atAnn = await listAt(world, ann);
  for (const text of ['one', 'two']) await world.until(ann.trip.send(text));
  await world.settle(1_000);
  await bob.stop();
  await world.until(ann.trip.send('three'));
  await atAnn.addAll(numbers(calls));
  expect(ann.trip.history.at(-1)!.reached).toEqual([]);
  await bob.start();
  await world.settle();
  expect(ann.trip.history.at(-1)!.reached).toEqual([bob.id]);
});
