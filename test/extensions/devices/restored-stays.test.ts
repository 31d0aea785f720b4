/** A device that was restored from a stolen one's backup stays, whichever of the user's devices hears of that when. */
import { expect, test } from '@jest/globals';
import { addAt, itemsAt } from '../groups/support/list-app.ts';
import { Timed } from '../groups/support/timed.ts';
import '../../support/cheap-scrypt.ts';

test.each([
  ['had heard of the backup', true, 20],
  ['had not heard of the backup, and is on a slow line', false, 900],
])('when a first device returns that %s', async (_how, hasHeard, latencyMs) => {
  const world = new Timed();
  const [phone, bob] = await world.group('Ann', 'Bob');
  const laptop = await phone.link();
  await world.settle();
  if (!hasHeard) await phone.stop();
  const backup = await laptop.node.me.backup();
  await world.settle();
  for (const device of [phone, bob, laptop]) await device.stop();

  const next = await world.device('Ann', { backup });
  await world.until(next.node.me.remove(laptop.id));
  await bob.start();
  await addAt(world, next, 'on the new device');
  world.latencyMs = latencyMs;
  await phone.start();
  await world.settle(120_000);
  expect(next.eventNames).not.toContain('removed');
  expect(await itemsAt(world, next, bob, phone)).toEqual([0, 1, 2].map(() => ['on the new device']));
  expect(bob.people).toEqual(['Ann: 2', 'Bob: 1']);
});
