/** Apps of 0.2 in a backup. */
import { expect, test } from '@jest/globals';
import { Friends } from '../../groups/support/friends.ts';
import { newRemains } from '../../../support/nodes.ts';
import { SECOND, versionOf } from '../../../support/version.ts';
import { tips } from './tips-app.ts';

test('an app that last ran under release 9ff840f is in the backup, which that release still opens', async () => {
  const friends = new Friends();
  const [old, remains] = [await versionOf(SECOND), newRemains('Ann')];
  const transports = [friends.network.memory.transport('Ann')];
  const before = await old.createNode({ ...remains, transports });
  const oldTips = old.withGossip({ onInit: () => old.save('old', 1) }, { marks: old.defineMarks({ tip: String }) });
  await (await before.run('tips', oldTips)).poke('gossip-config', { tell: 'targets' });
  await (await before.group('notes')).send('stamps');
  await before.close();
  const laptop = await friends.node('Ann', {}, remains);
  const backup = await laptop.me.backup();
  const app = await (await friends.node('new', { backup })).run('tips', tips);
  expect([app.peek('/'), app.peek('/x/~/gossip/config')]).toMatchObject([{ old: 1 }, { tell: 'targets' }]);
  const others = [friends.network.memory.transport('old')];
  await using restored = await old.createNode({ ...newRemains('old'), transports: others, backup });
  expect((await restored.group('notes')).history).toHaveLength(1);
});
