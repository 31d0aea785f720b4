/** A label in a config outlasts a downgrade to a release without labels. */
import { describe, expect, test } from '@jest/globals';
import { newRemains, next, TestNetwork } from '../support/nodes.ts';
import { SECOND, THIRD, versionOf } from '../support/version.ts';
import { person } from './person.ts';

describe('a label', () => {
  test.each([[{}], [{ hops: 3 }]])(
    'that 0.3 saved with %j makes a node of 9ff840f silent, and is back after the upgrade',
    async (more) => {
      const [network, remains] = [new TestNetwork(), newRemains('ann')];
      const third = await versionOf(THIRD);
      const first = await third.createNode({ store: remains.store, identity: remains.identity, listen: false });
      const lines = await first.run('lines', third.withGossip({}, { marks: third.defineMarks({}), hops: 2 }));
      await lines.configure({ tell: { label: 'family' }, ...more });
      await first.close();

      const old = await versionOf(SECOND);
      const node = await old.createNode({ store: remains.store, identity: remains.identity, listen: false });
      const app = await node.run('lines', old.withGossip({}, { marks: old.defineMarks({}), hops: 2, tell: 'anybody' }));
      expect(await next(app.config$)).toMatchObject({ hops: 0 });
      await app.poke('gossip-config', { hear: 'targets' });
      await node.close();

      const { app: again } = await person(network, { hops: 2 }, remains);
      expect(await next(again.config$)).toEqual({
        hops: 2,
        hear: 'targets',
        tell: { label: 'family' },
        pass: false,
        ...more,
      });
    },
  );
});
