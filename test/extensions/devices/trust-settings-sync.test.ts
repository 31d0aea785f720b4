/** Blocks and configs on several devices of one person, and who wrote a signed message. */
import { expect, test } from '@jest/globals';
import {
  configure,
  withGossip,
  type Agent,
  type GossipConfig,
  type HearsayNode,
  type PeerId,
} from '../../../src/index.ts';
import { crashed, Friends } from '../groups/support/friends.ts';
import { befriend, next } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { marks, run, STRANGER, twoDevices, yes, type Poll } from './two-devices.ts';

const configOf = (app: Poll): GossipConfig => app.peek('/x/~/gossip/config') as GossipConfig;
const tells = (app: Poll, whom: GossipConfig['tell']): Promise<unknown> =>
  next(app.config$, ({ tell }) => tell === whom);

test('a config changed on one device holds on the other, in both directions and field by field', async () => {
  const { laptop, phone } = await twoDevices();
  const [atLaptop, atPhone] = [await run(laptop), await run(phone)];
  await Promise.all([atLaptop.configure({ tell: 'mutuals' }), atPhone.configure({ hops: 1 })]);
  await Promise.all([tells(atPhone, 'mutuals'), next(atLaptop.config$, ({ hops }) => hops === 1)]);
  await atPhone.configure({ tell: 'pals' });
  await tells(atLaptop, 'pals');
  expect(configOf(atLaptop)).toEqual({ hops: 1, hear: 'anybody', tell: 'pals', pass: false });
});

test('a new device starts with the config and blocks, though the app is closed and the first device is gone', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const app = await run(laptop);
  await app.configure({ tell: { label: 'family' }, hops: 2 });
  await app.close();
  await laptop.pals.block(STRANGER);
  const phone = await friends.node('phone', { link: await laptop.me.link(yes) });
  const remains = await crashed(phone);
  await laptop.close();
  const again = await friends.node('phone', {}, remains);
  expect(again.pals.blocked()).toEqual([STRANGER]);
  const seen: unknown[] = [];
  const atPhone = await run(again, { onInit: () => configure({ tell: 'anybody', hear: 'pals' }) });
  atPhone.config$.subscribe((config) => seen.push(config));
  expect(seen).toEqual([{ hops: 2, hear: 'pals', tell: { label: 'family' }, pass: false }]);
});

test('of changes made apart the narrower wins, however often the other device has changed its mind', async () => {
  const { friends, laptop, phone } = await twoDevices();
  await laptop.close();
  const atPhone = await run(phone);
  for (const tell of ['pals', 'targets', 'anybody'] as const) await atPhone.configure({ tell });
  await phone.close();
  const atLaptop = await run(await friends.again(laptop, 'Ann'));
  await atLaptop.configure({ tell: 'mutuals' });
  const seen: unknown[] = [];
  atLaptop.config$.subscribe(({ tell }) => seen.push(tell));
  await tells(await run(await friends.again(phone, 'phone')), 'mutuals');
  expect(new Set(seen)).toEqual(new Set(['mutuals']));
});

test('a block and its end hold on the other device, and outlive the removal of the device that made them', async () => {
  const { friends, laptop, phone } = await twoDevices();
  const other = 'cd'.repeat(32) as PeerId;
  await (await run(phone)).configure({ tell: 'mutuals' });
  await Promise.all([phone.pals.block(STRANGER), phone.pals.block(other)]);
  await until(() => laptop.pals.blocked().length === 2);
  await laptop.pals.unblock(other);
  await until(() => phone.pals.blocked().length === 1);
  await laptop.me.remove(phone.id);
  const tablet = await friends.node('tablet', { link: await laptop.me.link(yes) });
  expect([laptop.pals.blocked(), tablet.pals.blocked()]).toEqual([[STRANGER], [STRANGER]]);
  expect(configOf(await run(tablet)).tell).toBe('mutuals');
});

test('blocking again overrules an unblocking on a device that was away', async () => {
  const { friends, laptop, phone } = await twoDevices();
  await laptop.pals.block(STRANGER);
  await until(() => phone.pals.blocked().length === 1);
  await laptop.close();
  await phone.pals.unblock(STRANGER);
  await phone.close();
  const [again, back] = [await friends.again(laptop, 'Ann'), phone.remains];
  await again.pals.block(STRANGER);
  const { pals } = await friends.node('phone', {}, back);
  await until(() => pals.blocked().length === 1);
  expect(again.pals.blocked()).toEqual([STRANGER]);
});

test('a restored device starts with what the user narrowed after the backup, if another device is online', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const app = await run(laptop);
  await app.configure({ tell: 'pals' });
  const backup = await laptop.me.backup();
  await app.configure({ tell: 'mutuals' });
  await laptop.pals.block(STRANGER);
  const restored = await friends.node('new', { backup });
  const atRestored = await run(restored);
  expect([configOf(atRestored).tell, restored.pals.blocked()]).toEqual(['mutuals', [STRANGER]]);
  await app.configure({ tell: 'anybody' });
  await tells(atRestored, 'anybody');
});

test('`person` is the same for all devices of a friend and of the user, and is missing for a stranger', async () => {
  const { friends, laptop, phone } = await twoDevices();
  const [bob, cat] = [await friends.node('Bob'), await friends.node('Cat')];
  await befriend(laptop, bob);
  await befriend(bob, cat);
  await until(() => bob.pals.people().some(({ devices }) => devices.length === 2));
  const heard = new Map<string, unknown>();
  const apps = new Map<HearsayNode, Poll>();
  for (const node of [laptop, phone, bob, cat]) {
    const inner: Agent = {
      onAgent(wire, sign) {
        const vote = marks.heard(wire, sign);
        if (vote?.mark === 'vote') heard.set(node.id + vote.by, vote.person);
      },
    };
    apps.set(node, await node.run('poll', withGossip(inner, { marks, hops: 3 })));
  }
  const personAt = async (hearer: HearsayNode, author: HearsayNode): Promise<unknown> => {
    // Friends hear what is published after their apps have met.
    for (let i = 0; !heard.has(hearer.id + author.id); i += 1)
      await apps.get(author)!.publish('vote', `${hearer.id} ${i}`);
    return heard.get(hearer.id + author.id);
  };
  expect([await personAt(bob, laptop), await personAt(bob, phone)]).toEqual([laptop.id, laptop.id]);
  expect([await personAt(laptop, phone), await personAt(laptop, bob)]).toEqual([laptop.id, bob.id]);
  expect(await personAt(cat, phone)).toBeUndefined();
});
