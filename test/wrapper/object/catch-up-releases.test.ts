/** Objects beside real nodes of 0.3, and on their databases. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../groups/support/timed.ts';
import { THIRD } from '../../support/version.ts';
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
