/** The reach of a change whose author's device is lost as soon as one friend has confirmed it. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../groups/support/timed.ts';
import { friends } from './friend.ts';

const STORE = { hops: 3, isStore: true };

test.each([
  { path: 'Cat, Bob, Ann', isDetour: false, atEve: ['last'] },
  { path: 'Cat, Dan, Bob, Ann', isDetour: true, atEve: [] },
])("with 3 hops and the shortest path $path, Ann's friend has $atEve", async ({ isDetour, atEve }) => {
  const world = new Timed();
  const [ann, bob, cat, dan, eve] = await friends(world, STORE, STORE, STORE, STORE, STORE);
  await ann.befriend(bob, cat, dan, eve);
  await bob.befriend(cat, dan);
  await cat.befriend(dan);
  const backup = await cat.device.node.me.backup();
  await ann.device.stop();
  if (isDetour) await bob.device.stop();
  await cat.add('last');
  expect(cat.app.status.unconfirmed).toBe(0);
  await cat.device.stop();
  await bob.start();
  const [restored] = await friends(world, { ...STORE, node: { backup } });
  await world.until(restored.device.node.me.confirmRestore());
  await world.settle();
  await dan.device.stop();
  await bob.device.stop();

  // Ann's first copy has no hops left, so Bob's must raise them.
  await ann.start();
  await world.settle(120_000);
  expect([restored.items, ann.items, eve.items]).toEqual([['last'], ['last'], []]);
  await bob.start();
  expect(eve.items).toEqual(atEve);
  await dan.start();
  expect(eve.items).toEqual(['last']);
});
