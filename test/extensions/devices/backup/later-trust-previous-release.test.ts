/** Later trust beside a relay, friends, and an own device of the previous release, over real sockets. */
import { expect, test } from '@jest/globals';
import * as today from '../../../../src/index.ts';
import { closedLater, relayOptions } from '../../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../keepers/server/open/storage/embedded.ts';
import { befriend, next } from '../../../support/nodes.ts';
import { preload, PREVIOUS, versionOf } from '../../../support/version.ts';
import { schemas } from '../../items/lenders.ts';

async function start(hearsay: typeof today, options: Partial<today.NodeOptions>) {
  const given = { dir: newDir(), listen: 'ws://127.0.0.1:0', direct: false, storeForFriends: false, ...options };
  const node = closedLater(await hearsay.createNode(given));
  const marks = hearsay.defineMarks({ offer: schemas.offer });
  const app = await node.run('lend', hearsay.withGossip({}, { marks, hops: 1 }));
  const post = (id: string) => app.publish('offer', { id, what: id });
  const shows = (id: string) => next(app.items$('offer'), (all) => all.some(({ data }) => data.id === id));
  const leave = async (): Promise<void> => {
    await next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
    await node.close();
  };
  return { node, app, given, post, shows, leave };
}

/** Ann backs up, posts, and blocks Cat. */
async function afterBlock() {
  const old = await versionOf(PREVIOUS);
  await preload(PREVIOUS, /^(device-linking|later-trust|own-item-names)-/);
  const options = { keepers: closedLater(await old.createNode(relayOptions())).addresses, outbox: true };
  const [ann, bob, cat] = [await start(today, options), await start(old, options), await start(old, options)];
  for (const friend of [bob, cat]) await befriend(ann.node, friend.node);
  const backup = await ann.node.me.backup();
  await ann.post('tent');
  await ann.node.pals.block(cat.node.id);
  await ann.leave();
  return { old, options, ann, bob, cat, backup };
}

test('a block survives through a relay and reaches a laptop of the previous release, which also reads such records', async () => {
  const { old, options, bob, cat, backup } = await afterBlock();
  await (await start(old, { ...options, backup })).shows('tent');
  const phone = await start(today, { ...options, backup });
  await phone.shows('tent');
  expect(phone.node.pals.blocked()).toEqual([cat.node.id]);
  const laptop = await start(old, { ...options, link: await phone.node.me.link({ confirm: () => true }) });
  await phone.post('saw');
  await bob.shows('saw');
  expect(laptop.node.pals.blocked()).toEqual([cat.node.id]);
});
