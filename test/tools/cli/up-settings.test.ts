/** The parameters of `hearsay up` that can change while it runs. */
import { expect, test } from '@jest/globals';
import { settingsAgent, type UpSettings } from '../../../src/tools/cli/up/settings-agent.ts';
import { TestNetwork } from '../../support/nodes.ts';

const FIRST: UpSettings = { period: 5, update: false, connect: [] };

test('a change is applied with the other settings, and a bad one changes nothing', async () => {
  const applied: UpSettings[] = [];
  const node = await new TestNetwork().node('ann');
  const app = await node.run(
    'up',
    settingsAgent(FIRST, async (next) => void applied.push(next), {
      linked: () => [],
      shared: () => [],
      received: () => undefined,
    }),
  );
  await app.poke('gossip-config', { update: 'all' });
  for (const bad of [{ period: -1 }, { period: '1' }, { update: 'yes' }, { connect: 'x' }, { hops: 1 }])
    await expect(app.poke('gossip-config', bad)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
  expect([applied, app.peek('/')]).toEqual([[{ ...FIRST, update: 'all' }], { ...FIRST, update: 'all' }]);
});
