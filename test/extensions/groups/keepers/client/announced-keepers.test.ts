/** A keeper serves a whole group for as long as one of its friends is a member. */
import { expect, test } from '@jest/globals';
import { done, keeperOf, startAll, stopAll } from '../../roles/ranked.ts';
import { Timed, type Device } from '../../support/timed.ts';

/** Each device in turn comes online alone, sends its text, and goes offline. */
async function takeTurns(world: Timed, ...turns: readonly (readonly [Device, string])[]): Promise<void> {
  for (const [device, text] of turns) {
    await startAll(world, device);
    await device.say(text);
    await stopAll(device);
  }
}

test.each(['leaves', 'is removed'])(
  'a keeper stays in use if the first member to announce it %s while its other friend is offline',
  async (how) => {
    const world = new Timed();
    const [cat, ann, bob] = await world.group('Cat', 'Ann', 'Bob');
    const keeper = await keeperOf(world, ann);
    await bob.befriend(keeper);
    await world.settle();
    await stopAll(bob);
    await done(world, how === 'leaves' ? ann.trip.leave() : cat.trip.remove(ann.id));
    await stopAll(ann, cat);
    await takeTurns(world, [bob, 'one'], [cat, 'two'], [bob, 'three'], [cat, 'four']);
    expect([bob.texts, cat.texts]).toEqual([
      ['one', 'two', 'three'],
      ['one', 'two', 'three', 'four'],
    ]);
  },
);

test('a keeper stays in use if the first member to announce it upgrades, admits a newcomer and leaves', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const keeper = await keeperOf(world, ann);
  await bob.befriend(keeper);
  await world.settle();
  await stopAll(bob);
  await done(world, ann.trip.upgrade());
  const cat = await (await world.device('Cat')).join(ann);
  await done(world, ann.trip.leave({ successor: cat.id }));
  await stopAll(ann, cat);
  await takeTurns(world, [bob, 'one'], [cat, 'two'], [bob, 'three']);
  expect([cat.texts, bob.texts]).toEqual([
    ['one', 'two'],
    ['one', 'two', 'three'],
  ]);
});
