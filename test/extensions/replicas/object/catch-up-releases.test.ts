/** Objects beside real nodes of 0.3 and 0.4, and on their databases. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../groups/support/timed.ts';
import { FOURTH, THIRD } from '../../../support/version.ts';
import { friends, numbered } from './friend.ts';

const OLD = { release: THIRD };
const UPDATED = { release: undefined };

test('long logs of 0.3 and of this release converge', async () => {
  const [ann, bob] = await friends(new Timed(), OLD, {});
  await ann.add(...numbered('a', 330));
  await bob.add(...numbered('b', 330, 4_000));
  await ann.befriend(bob);
  expect(ann.items.length).toBe(660);
  expect(bob.items).toEqual(ann.items);
});

test.each([
  ['0.3 from this release', {}, OLD],
  ['this release from 0.3', OLD, {}],
  ['0.4 from this release', { isStore: true }, { isStore: true, release: FOURTH }],
  ['this release from 0.4', { isStore: true, release: FOURTH }, { isStore: true }],
])('%s catches up, although the link breaks in the middle', async (_who, hers, his) => {
  const world = new Timed();
  const [ann, bob] = await friends(world, hers, his);
  await ann.add(...numbered('a', 700, 4_000));
  await bob.device.befriend(ann.device);
  const received = (): number => bob.device.node.metrics().receivedBytes;
  while (received() < 500_000) await world.settle(5);
  expect(received()).toBeLessThan(2_000_000);
  world.network.cut('host-0', 'host-1');
  await world.settle();
  await bob.add('late');
  expect([bob.items.length, bob.items.toSorted()]).toEqual([701, ann.items.toSorted()]);
});

test('a history of 0.4 comes in whole pages, and 0.4 opens a log that a broken link left half paged', async () => {
  const world = new Timed();
  const [ann, bob] = await friends(world, { isStore: true, release: FOURTH }, { isStore: true });
  await ann.add(...numbered('a', 700, 4_000));
  await ann.start(UPDATED);
  await bob.device.befriend(ann.device);
  while ((bob.app.status.progress?.done ?? 0) < 350) await world.settle(5);
  await ann.device.stop();
  expect((await bob.start({ release: FOURTH })).items.length).toBeLessThan(700);
  await ann.start();
  expect(bob.items).toEqual(ann.items);
});

test.each([
  [true, 1_200],
  [false, 330],
])('a log of 0.3 (snapshot: %s) opens whole, and no call gains hops', async (hasSnapshot, count) => {
  const [ann, bob, cat, dan] = await friends(new Timed(), { ...OLD, hasSnapshot }, {}, {}, {});
  await ann.do(ann.app.configure({ hops: 0 }));
  await ann.add('private');
  await ann.do(ann.app.configure({ hops: 1 }));
  await ann.befriend(bob);
  await bob.add('bob');
  await bob.device.stop();
  await ann.add(...numbered('a', count));
  await ann.do(ann.app.configure({ hops: 2 }));
  await ann.add('far');
  const { items } = ann;
  expect(items.length).toBe(count + 3);
  expect((await ann.start(UPDATED)).items).toEqual(items);
  expect(ann.eventsNamed('failed')).toEqual([]);
  expect((await ann.start()).items).toEqual(items);
  await cat.befriend(ann, dan);
  expect([cat.items, dan.items]).toEqual([[...numbered('a', count), 'far'], ['far']]);
});

test('a call that 0.3 forwarded without knowing its mark applies after the update, and keeps its hops', async () => {
  const [ann, bob, cat, dan, eve] = await friends(
    new Timed(),
    { hops: 2 },
    { ...OLD, methods: { add: String } },
    {},
    {},
    {},
  );
  await bob.befriend(ann, cat);
  await ann.do(ann.app.call.addOnce('new'));
  expect([bob.items, cat.items]).toEqual([[], ['new']]);
  await ann.device.stop();
  await bob.start({ ...UPDATED, methods: { add: String, addOnce: String } });
  await dan.befriend(bob, eve);
  expect([bob.items, dan.items, eve.items]).toEqual([['new'], ['new'], []]);
});

test('calls that 0.3 dropped for their arguments come again after the update', async () => {
  const never = (): never => {
    throw new Error('unknown action');
  };
  const [ann, bob] = await friends(new Timed(), {}, { ...OLD, methods: { add: never } });
  await bob.befriend(ann);
  await ann.add('new');
  expect((await bob.start({ ...UPDATED, methods: { add: String } })).items).toEqual(['new']);
});
