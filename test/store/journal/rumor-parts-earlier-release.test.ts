/** The index of a journal inside a database, after 0.7 has written there. */
import { expect, test } from '@jest/globals';
import type { Store } from '../../../src/store/store.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { SEVENTH, versionOf } from '../../support/version.ts';
import { damage, indexed, PARTS, visit } from './indexed-journal.ts';

test('release 0.7 may run in between, remove a damaged record, and add rumors', async () => {
  const level = await indexed();
  await damage(level, 1);
  const { createNode, defineMarks, withGossip } = await versionOf(SEVENTH);
  const node = await createNode({ store: level, identity: createIdentity(), listen: false });
  const app = await node.run('chat', withGossip({}, { marks: defineMarks({ line: String }) }));
  await app.publish('line', 'hello');
  await node.close();
  const hasChat = async (store: Store) => expect(await store.findRumors('chat')).not.toEqual([]);
  expect(await visit(level, hasChat)).toEqual({ read: 0, parts: PARTS.slice(1), reports: [] });
});
