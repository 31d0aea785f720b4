/** Friends on the previous release at the edges of a friendship. */
import { expect, test } from '@jest/globals';
import { EventEmitter } from 'node:events';
import * as current from '../../../src/index.ts';
import { newRemains } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { PREVIOUS, versionOf } from '../../support/version.ts';

async function chatter(name: string, library: typeof current) {
  const { store, identity } = newRemains(name);
  const node = await library.createNode({ store, identity, listen: 'ws://127.0.0.1:0' });
  const app = await node.run('chat', library.withGossip(new EventEmitter(), { events: { line: String } }));
  const got: unknown[] = [];
  app.received$.subscribe(({ data }) => got.push(data));
  return { node, app, got };
}

test.each(['sender', 'receiver'])('a skip after an unblock works if the %s runs the previous release', async (old) => {
  const earlier = await versionOf(PREVIOUS);
  const ann = await chatter('ann', old === 'sender' ? earlier : current);
  const bob = await chatter('bob', old === 'sender' ? current : earlier);
  try {
    await bob.node.pals.redeem(await ann.node.pals.invite());
    await bob.node.pals.block(ann.node.id);
    await until(() => ann.app.status.online.length === 0);
    await ann.app.publish('line', 'during the block');
    await bob.node.pals.unblock(ann.node.id);
    await ann.app.publish('line', 'after it');
    await until(() => bob.got.length > 0);
    expect(bob.got).toEqual(['after it']);
  } finally {
    await Promise.all([ann.node.close(), bob.node.close()]);
  }
});
