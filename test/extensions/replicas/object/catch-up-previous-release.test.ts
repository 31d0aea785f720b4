/** Objects beside real nodes of the previous release. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../groups/support/timed.ts';
import { PREVIOUS } from '../../../support/version.ts';
import { friends, numbered } from './friend.ts';

const OLD = { release: PREVIOUS };
const UPDATED = { release: undefined };

test('long logs of the previous release and of this one converge', async () => {
  const [ann, bob] = await friends(new Timed(), OLD, {});
  await ann.add(...numbered('a', 330));
  await bob.add(...numbered('b', 330, 4_000));
  await ann.befriend(bob);
  expect(ann.items.length).toBe(660);
  expect(bob.items).toEqual(ann.items);
});

test.each([
  ['an object of the previous release', {}, OLD],
  ['an object of this release', OLD, {}],
  ['a store of the previous release', { isStore: true }, { isStore: true, ...OLD }],
  ['a store of this release', { isStore: true, ...OLD }, { isStore: true }],
])('%s catches up from the other, although the link breaks in the middle', async (_who, hers, his) => {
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

test('a history comes in whole pages, and the previous release goes on with a log that is half paged', async () => {
  const world = new Timed();
  const [ann, bob] = await friends(world, { isStore: true, ...OLD }, { isStore: true });
  await ann.add(...numbered('a', 700, 4_000));
  await ann.start(UPDATED);
  await bob.device.befriend(ann.device);
  while ((bob.app.status.progress?.done ?? 0) < 350) await world.settle(5);
  await ann.device.stop();
  expect((await bob.start(OLD)).items.length).toBeLessThan(700);
  await ann.start();
  expect(bob.items).toEqual(ann.items);
});
