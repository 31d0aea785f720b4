/** Links of nodes on a virtual clock keep its time, so that no test depends on the speed of the computer. */
import { expect, test } from '@jest/globals';
import { nodeLimits } from '../../../src/base/limits.ts';
import { Timed } from '../../extensions/groups/support/timed.ts';

test('a peer that stops reading loses its link after two heartbeats of virtual time', async () => {
  const { heartbeatMs } = nodeLimits();
  const world = new Timed();
  const [ann, bob] = [await world.device('Ann'), await world.device('Bob')];
  await ann.befriend(bob);
  await world.settle();
  world.network.stall('host-1');
  await world.settle(heartbeatMs / 2);
  expect(ann.node.metrics().links).toBe(1);
  await world.settle(2 * heartbeatMs);
  expect(ann.node.metrics().links).toBe(0);
});
