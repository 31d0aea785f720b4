/** Audiences beside friends, a relay and an own device of releases 0.7 and 0.8, over real sockets. */
import { expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { closedLater, relayOptions } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { EIGHTH, SEVENTH, versionOf } from '../../support/version.ts';
import { Addressed, FAMILY } from './circles.ts';
import { schemas } from './lenders.ts';

async function start(hearsay: typeof today, options: Partial<today.NodeOptions> = {}) {
  const given = { dir: newDir(), listen: 'ws://127.0.0.1:0', direct: false, storeForFriends: false, ...options };
  const node = closedLater(await hearsay.createNode(given));
  const marks = hearsay.defineMarks({
    offer: { ...schemas.offer, schema: Addressed, audience: (one) => one.for ?? {} },
  });
  const app = await node.run('lend', hearsay.withGossip({}, { marks, hops: 2 }));
  const post = (id: string, audience: today.ItemAudience, what = id) =>
    app.publish('offer', { id, what, for: audience });
  /** All that it shows once it has these. */
  const shows = async (...wanted: string[]): Promise<string> => {
    const all = await next(app.items$('offer'), (items) =>
      wanted.every((what) => items.some(({ data }) => data.what === what)),
    );
    return all
      .map(({ data }) => data.what)
      .sort()
      .join();
  };
  const leave = async (): Promise<void> => {
    await next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
    await node.close();
  };
  return { node, app, given, post, shows, leave };
}

test('friends of 0.7 get their items through a relay of 0.7', async () => {
  const old = await versionOf(SEVENTH);
  const options = { keepers: closedLater(await old.createNode(relayOptions())).addresses, outbox: true };
  const [ann, mum, bob] = [await start(today, options), await start(old, options), await start(old, options)];
  await ann.post('first', {});
  for (const friend of [mum, bob]) {
    await befriend(ann.node, friend.node);
    await friend.shows('first');
    await friend.leave();
    await ann.node.pals.meet(friend.node.id, ['family']);
  }
  await ann.post('ring', FAMILY);
  await next(ann.app.status$, ({ unconfirmed }) => unconfirmed === 0);
  await ann.node.pals.part(bob.node.id, ['family']);
  await ann.post('letter', { to: [{ person: bob.node.id }] });
  await ann.leave();
  expect(await (await start(old, bob.given)).shows('letter')).toBe('first,letter');
  expect(await (await start(old, mum.given)).shows('ring')).toBe('first,ring');
});

test('an own device of 0.7 offers an item with `to` to nobody, and ignores the function for others', async () => {
  const old = await versionOf(SEVENTH);
  const [ann, mum, bob, cat] = [await start(today), await start(old), await start(old), await start(old)];
  for (const [one, other] of [
    [ann, mum],
    [ann, bob],
    [bob, cat],
  ] as const)
    await befriend(one.node, other.node);
  await ann.node.pals.meet(mum.node.id, ['family']);
  const phone = await start(old, { link: await ann.node.me.link({ confirm: () => Promise.resolve(true) }) });
  await ann.post('ring', FAMILY);
  await ann.post('near', { hops: 1 });
  await next(phone.app.items$('offer'), (all) => all.filter(({ isMine }) => isMine).length === 2);
  await phone.post('ring', FAMILY, 'ring!');
  await mum.shows('ring!');
  await phone.post('near', { hops: 1 }, 'near!');
  await phone.post('new', FAMILY);
  for (const one of [bob, cat]) expect(await one.shows('near!', 'new')).toBe('near!,new');
});

test('beside a friend, a laptop and a relay of 0.8, a restored phone withdraws a later item', async () => {
  const old = await versionOf(EIGHTH);
  const options = { keepers: closedLater(await old.createNode(relayOptions())).addresses, outbox: true };
  const [ann, bob] = [await start(today, options), await start(old, options)];
  await befriend(ann.node, bob.node);
  const link = await ann.node.me.link({ confirm: () => Promise.resolve(true) });
  const laptop = await start(old, { ...options, link });
  const backup = await ann.node.me.backup();
  await laptop.post('desk', {});
  await next(ann.app.items$('offer'), (all) => all.some(({ isMine }) => isMine));
  await laptop.leave();
  await ann.post('bike', {});
  await bob.shows('bike', 'desk');
  await ann.leave();
  const restored = await start(today, { ...options, backup });
  await restored.shows('bike', 'desk');
  expect([await restored.app.withdraw('offer', 'bike'), await restored.app.withdraw('offer', 'desk')]).toEqual([
    true,
    true,
  ]);
  await next(bob.app.items$('offer'), (all) => all.length === 0);
}, 60_000);

test.each(['0.8', 'today'])(
  'the other release restores a backup of %s with its items',
  async (maker) => {
    const old = await versionOf(EIGHTH);
    const ann = await start(maker === '0.8' ? old : today);
    await ann.post('tent', {});
    const restored = await start(maker === '0.8' ? today : old, { backup: await ann.node.me.backup() });
    expect([await restored.shows('tent'), await restored.app.withdraw('offer', 'tent')]).toEqual(['tent', true]);
  },
  60_000,
);
