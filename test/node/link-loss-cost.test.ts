import { expect, jest, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../src/gossip.ts';
import { PeerTable } from '../../src/runtime/exchange/peer-table.ts';
import { befriend, next, TestNetwork } from '../support/core-nodes.ts';

const FRIENDS = 12;

test('the end of many links does not pass over the log for each pair of friends', async () => {
  const network = new TestNetwork();
  const chat = () => withGossip({}, { marks: defineMarks({ line: String }) });
  const ann = await network.node('ann');
  const app = await ann.run('chat', chat());
  for (let i = 0; i < FRIENDS; i += 1) {
    const friend = await network.node(`friend-${i}`, { listen: false });
    await friend.run('chat', chat());
    await befriend(ann, friend);
  }
  await next(app.status$, ({ online }) => online.length === FRIENDS);
  const passes = jest.spyOn(PeerTable.prototype, 'unacknowledged');
  try {
    await ann.close();
    expect(passes.mock.calls.length).toBeLessThanOrEqual(5 * FRIENDS);
  } finally {
    passes.mockRestore();
  }
});
