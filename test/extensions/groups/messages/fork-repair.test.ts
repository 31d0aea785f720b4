/** A node runs on an old copy of its data, and cannot tell. */
import { expect, test } from '@jest/globals';
import { CircleOfV2, type Member } from '../support/circle.ts';
import { Timed, type Device } from '../support/timed.ts';

/** Bob writes `lost`, goes back to a copy from before, and writes `again` while nobody is online. */
async function forked(lost: (bob: Device) => Promise<void>, again: readonly string[]) {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await bob.say('first');
  for (const one of [bob, cat]) await one.stop();
  const copy = await bob.copyOfStore();
  await bob.start();
  await lost(bob);
  for (const one of [ann, bob]) await one.stop();
  bob.store = copy;
  await bob.start();
  for (const text of again) await bob.say(text);
  return { world, ann, bob, cat };
}

test.each([
  [['a'], ['x']],
  [['a', 'b', 'c'], ['x']],
  [['a'], ['x', 'y', 'z']],
])('everybody ends with %j and %j, each once and in one order', async (lost, again) => {
  const { world, ann, bob, cat } = await forked(async (one) => {
    for (const text of lost) await one.say(text);
  }, again);
  await cat.start();
  await world.settle();
  await ann.start();
  const got: unknown[] = [];
  ann.trip.messages$.subscribe(({ data }) => got.push(data));
  await world.settle(120_000);
  const all = ['first', ...lost, ...again].sort();
  expect([[...ann.texts].sort(), got.sort()]).toEqual([all, all]);
  expect([bob.texts, cat.texts]).toEqual([ann.texts, ann.texts]);
  expect(bob.eventNames).toContain('restored');
});

test.each([[['x']], [['x', 'y']]])(
  'a take-back among the lost messages hides its own, and none of %j',
  async (again) => {
    const { world, ann, bob } = await forked(async (one) => {
      await one.say('regretted');
      await one.trip.takeBack(one.trip.history.at(-1)!.id);
      await one.say('kept');
    }, again);
    await ann.start();
    await world.settle();
    expect([...ann.texts].sort()).toEqual(['first', 'kept', ...again]);
    expect(bob.texts).toEqual(ann.texts);
  },
);

test('a take-back by another device hides only the version that it had', async () => {
  let phone!: Device;
  const { world, ann, bob } = await forked(
    async (one) => {
      phone = await one.link();
      await one.say('regretted');
      await phone.stop();
    },
    ['kept'],
  );
  await ann.start();
  await world.settle();
  for (const one of [ann, bob]) await one.stop();
  await phone.start();
  await phone.trip.takeBack(phone.trip.history.at(-1)!.id);
  await ann.start();
  await world.settle();
  expect([ann.texts, phone.texts]).toEqual([
    ['first', 'kept'],
    ['first', 'kept'],
  ]);
});

test("a number that is reused between a member's hello and its delta is repaired", () => {
  const circle = new CircleOfV2('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  ann.say('a');
  const copy = new Map(ann.saved);
  ann.say('b');
  ann.disconnect();
  ann.saved = copy;
  ann.start();
  ann.isOnline = true;
  ann.act((core) => core.sync.met(bob.identity.id));
  bob.act((core) => core.sync.met(ann.identity.id));
  circle.later(() => ann.say('c'));
  circle.settle();
  circle.pass(10_000);
  for (const { texts } of [ann, bob]) expect(new Set(texts)).toEqual(new Set(['a', 'b', 'c']));
});
