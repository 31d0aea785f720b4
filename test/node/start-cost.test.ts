import { expect, jest, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../src/gossip.ts';
import { AgentRumors } from '../../src/runtime/host/rumors/agent-rumors.ts';
import { TestNetwork } from '../support/core-nodes.ts';

test("an app's start counts no friend's backlog", async () => {
  const metrics = jest.spyOn(AgentRumors.prototype, 'metrics', 'get');
  try {
    const node = await new TestNetwork().node('ann');
    await node.run('chat', withGossip({}, { marks: defineMarks({ line: String }) }));
    expect(metrics).not.toHaveBeenCalled();
    node.metrics();
    expect(metrics).toHaveBeenCalled();
  } finally {
    metrics.mockRestore();
  }
});
