import { expect, test } from '@jest/globals';
import { MirroredApp } from '../../../src/extensions/tabs/mirrored-app.ts';
import type { LayeredWrappedObject } from '../../../src/extensions/replicas/layer/layered-object.ts';
import { FULL_TAB } from '../../../src/full/tab-wiring.ts';
import { TestNetwork } from '../../support/nodes.ts';
import { notes } from '../replicas/state/notes.ts';

test('a store whose start in a tab has failed tells the other tabs nothing of its run on another node', async () => {
  const { agent, store } = notes({});
  const posted: unknown[] = [];
  const stash = {
    put: () => undefined,
    taken: () => undefined,
    read: () => ({ calls: [], edits: [], taken: () => undefined }),
  };
  const holder = { parts: FULL_TAB, options: {}, stashOf: () => stash, post: (news: unknown) => posted.push(news) };
  const { layered } = agent.wrapped as LayeredWrappedObject;
  const inTab = new MirroredApp({ key: 'notes', name: 'notes', agent, group: undefined }, layered!, holder as never);
  const closed = await new TestNetwork().node('ann');
  await closed.close();
  await inTab.sync(closed, () => false);
  inTab.end();

  const app = await (await new TestNetwork().node('other')).run('notes', agent);
  store.setState({ x: 1 });
  await app.saved();
  expect(posted).toEqual([]);
});
