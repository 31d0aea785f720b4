/** Whole nodes whose logs have left RAM. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { ColdValues } from '../../src/store/cold-values.ts';
import * as today from '../../src/index.ts';
import { AppLogView } from '../../src/extensions/in-group/app-log-view.ts';
import { Timed, type Device } from '../extensions/groups/support/timed.ts';
import { TestNetwork } from '../support/nodes.ts';
import { pairIn, PLACES } from '../extensions/replicas/object/pair.ts';
import { runList, texts } from './fixtures/list.ts';

afterEach(() => void jest.restoreAllMocks());

const ALL = texts('a', 600);

describe.each(PLACES)('an object %s', (place) => {
  /** Ann has written while Bob was away, and has restarted. */
  async function apart(prepare: (ann: Device) => unknown = () => undefined) {
    const { world, ann, bob } = await pairIn(place);
    const run = ({ node, trip }: Device) => world.until(runList(today, node, trip));
    for (const one of [ann, bob]) await one.stop();
    prepare(ann);
    await world.until((await run(await ann.start())).add(ALL, 8_000));
    await ann.stop();
    return { world, ann, bob, run, atAnn: await run(await ann.start()) };
  }

  test('works on a database without getSync', async () => {
    let getSync: unknown;
    const { world, bob, run, atAnn } = await apart(({ store }) => {
      Object.assign(store.supports, { getSync: false });
      getSync = jest.spyOn(store, 'getSync');
    });
    const atBob = await run(await bob.start());
    await world.settle();
    expect([atAnn.items(), atBob.items()]).toEqual([ALL, ALL]);
    expect(getSync).not.toHaveBeenCalled();
  });

  test('loses no call while its log cannot be read, and goes on by itself', async () => {
    // As with a long log, which stays on disk.
    const preload = jest.spyOn(ColdValues.prototype, 'preload').mockResolvedValue();
    const { world, ann, bob, run, atAnn } = await apart();
    preload.mockRestore();
    const getSync = jest.spyOn(ann.store, 'getSync').mockImplementation(() => {
      throw new Error('Database is not open');
    });
    const atBob = await run(await bob.start());
    await world.until(atBob.add(['late']));
    await world.settle(5_000);
    expect(getSync).toHaveBeenCalled();
    getSync.mockRestore();
    await world.settle(120_000);
    expect(atAnn.items().toSorted()).toEqual([...ALL, 'late'].sort());
    expect(atBob.items()).toEqual(atAnn.items());
  });
});

test('in a group, the rollback of an object without snapshot decodes only the new call', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const run = ({ node, trip }: Device) => world.until(runList(today, node, trip, false));
  await ann.stop();
  await world.until((await run(bob)).add(['late']));
  await bob.stop();
  await world.until((await run(await ann.start())).add(ALL));
  await ann.stop();
  const list = await run(await ann.start());
  const decode = jest.spyOn(AppLogView.prototype, 'readRevoked');
  await bob.start();
  await world.settle();
  expect([list.items().slice(0, 2).includes('late'), decode.mock.calls.length]).toEqual([true, 1]);
});

test('a removal revokes calls that have left RAM, and keeps the earlier ones of their block', async () => {
  const world = new Timed();
  const [ann, bob, mal] = await world.group('Ann', 'Bob', 'Mal');
  const run = ({ node, trip }: Device) => world.until(runList(today, node, trip));
  const [atBob, atMal] = [await run(bob), await run(mal)];
  await world.until(atMal.add(ALL));
  await world.settle();
  await ann.stop();
  await world.until(atMal.add(texts('revoked', 600)));
  await world.until(atBob.has(1_200));
  for (const one of [bob, mal]) await one.stop();
  await world.until((await ann.start()).trip.remove(mal.id, { revoke: true }));
  const after = await run(await bob.start());
  await world.settle();
  await bob.stop();
  expect([after.items(), (await run(await bob.start())).items()]).toEqual([ALL, ALL]);
});

test('the history of a chat is readable after the node has closed', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  const all = texts('x'.repeat(2_000), 20);
  await world.until(Promise.all(all.map((text) => ann.trip.send(text))));
  await ann.stop();
  await (await ann.start()).stop();
  expect(ann.texts).toEqual(all);
});

test("where logs stay in RAM, a group's apps have room for 200,000 small calls before the warning", async () => {
  const node = await new TestNetwork().node('Ann');
  const shared = today.withGossip({ add: () => undefined }, { methods: { add: String }, hops: 1 });
  const app = await node.run('list', shared, { in: await node.group('trip') });
  await app.call.add('x'.repeat(55));
  expect(app.storage.maxBytes).toBe(96 * 2 ** 20);
  expect(200_000 * app.storage.usedBytes).toBeLessThan(0.8 * app.storage.maxBytes);
});

test('logs beyond maxSavedBytes are backed up, and restored over a used database', async () => {
  const [network, limits] = [new TestNetwork(), { maxSavedBytes: 2 ** 19, maxLogBytes: 2 ** 24 }];
  const [laptop, phone] = [await network.node('laptop', { limits }), await network.node('phone', { limits })];
  for (const place of [undefined, await laptop.group('trip')])
    await (await runList(today, laptop, place)).add(ALL, 2_000);
  await (await runList(today, phone, undefined)).add(texts('b', 600), 2_000);
  const backup = await laptop.me.backup();
  for (const node of [laptop, phone]) await node.close();
  const restored = await network.node('phone', { limits, backup }, phone.remains);
  expect((await runList(today, restored, undefined)).items().toSorted()).toEqual([...ALL, ...texts('b', 600)].sort());
  expect((await runList(today, restored, await restored.group('trip'))).items()).toEqual(ALL);
});
