/** A node beside a relay that knows no presence queries. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { ManualClock } from '../../../support/clock.ts';
import { TestNetwork } from '../../../support/nodes.ts';
import { FIFTH, versionOf } from '../../../support/version.ts';
import { afterMeeting } from '../visits.ts';
import { until } from '../../../support/until.ts';

const { createNode, createIdentity } = await versionOf(FIFTH);

test('a node dials each friend at a relay of 0.5, and finds the one who is there without a redial', async () => {
  const network = new TestNetwork();
  const listen = 'memory://relay';
  const transports = [network.memory.transport('relay')];
  const relay = await createNode({
    identity: createIdentity(),
    store: new MemoryLevel(),
    listen,
    transports,
    relay: 'anybody',
  });
  try {
    const { visit, dials, ann, friends } = await afterMeeting(network, listen, 3);
    const clock = new ManualClock(Date.now());
    const bob = await visit('bob', friends[1], { clock });
    const node = await visit('ann', ann, { clock });
    await until(() => node.peers.includes(bob.id), node.events$);
    expect(dials.filter((path) => path.startsWith('/to/'))).toHaveLength(3);
  } finally {
    await relay.close();
  }
});
