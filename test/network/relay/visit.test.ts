/** The dials of a node whose friends can be reached only at the app's relay. */
import { expect, test } from '@jest/globals';
import { ManualClock } from '../../support/clock.ts';
import { TestNetwork } from '../../support/core-nodes.ts';
import { until } from '../../support/until.ts';
import { afterMeeting } from './visits.ts';

const FRIENDS = 4;

async function stage() {
  const network = new TestNetwork();
  const relay = await network.node('relay', { relay: 'anybody' });
  return { network, relay, ...(await afterMeeting(network, relay.remains.listen, FRIENDS)) };
}

const circuitsIn = (dials: readonly string[]): number => dials.filter((path) => path.startsWith('/to/')).length;

test.each([256, FRIENDS])('a node dials its relay before its friends, with room for %i links', async (maxLinks) => {
  const { visit, dials, ann } = await stage();
  await visit('ann', ann, { limits: { maxLinks } });
  expect(dials[0]).toBe('');
});

test('absent friends cost one dial together, also when they are redialled', async () => {
  const { visit, dials, ann } = await stage();
  const clock = new ManualClock(Date.now());
  const node = await visit('ann', ann, { clock });
  await until(() => node.metrics().failedDials === FRIENDS, node.events$);
  await new Promise(setImmediate);
  clock.advance(200);
  await until(() => node.metrics().failedDials === 2 * FRIENDS, node.events$);
  expect(circuitsIn(dials)).toBe(1);
});

test('the later of two friends finds the earlier at once, without a redial by either', async () => {
  const { visit, dials, ann, friends } = await stage();
  const clock = new ManualClock(Date.now());
  const early = [await visit('bob', friends[1], { clock }), await visit('cat', friends[2], { clock })];
  const node = await visit('ann', ann, { clock });
  await until(() => early.every(({ id }) => node.peers.includes(id)), node.events$);
  expect(circuitsIn(dials)).toBeLessThan(FRIENDS);
  const late = await visit('dan', friends[3], { clock });
  await until(() => node.peers.includes(late.id), node.events$);
});

test('friends find each other again after a restart of the relay', async () => {
  const { network, relay, visit, ann, friends } = await stage();
  const bob = await visit('bob', friends[2]);
  const node = await visit('ann', ann);
  await until(() => node.peers.includes(bob.id), node.events$);
  await relay.close();
  await until(() => node.peers.length === 0, node.events$);
  await network.node('relay', { relay: 'anybody' }, relay.remains);
  await until(() => node.peers.includes(bob.id), node.events$);
  expect(node.peers).toContain(bob.id);
});
