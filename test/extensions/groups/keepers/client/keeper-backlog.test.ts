/** A removal reads the group's keepers first, or says that it could not. */
import { expect, test } from '@jest/globals';
import { KeeperBacklog } from '../../../../../src/extensions/groups/keepers/client/keeper-backlog.ts';
import type { RemoteStore } from '../../../../../src/extensions/groups/keepers/client/remote-store-state.ts';
import { addAt, itemsAt, listAt } from '../../support/list-app.ts';
import { Timed } from '../../support/timed.ts';
import '../../../../support/cheap-scrypt.ts';

const DAY_MS = 24 * 3_600_000;
/** Each takes a round trip to the keeper, so together they take longer than a removal waits for members. */
const LARGE = Array.from({ length: 12 }, (_, i) => String(i).padEnd(700_000, 'x'));

async function withKeeper() {
  const world = new Timed();
  const [ann, cat] = await world.group('Ann', 'Cat');
  const kim = await world.device('Kim', { storeForFriends: true });
  for (const device of [ann, cat]) await device.befriend(kim);
  await addAt(world, ann, 'start');
  return { world, ann, cat, kim };
}

test.each([
  [false, 1 + LARGE.length],
  [true, 1],
])('with revoke: %s, a removal keeps %i items, of which only a keeper had all but one', async (revoke, count) => {
  const { world, ann, cat, kim } = await withKeeper();
  await ann.stop();
  await addAt(world, cat, ...LARGE);
  await cat.stop();
  if (revoke) await kim.stop();
  world.latencyMs = 300;
  await world.until((await ann.start()).trip.remove(cat.id, { revoke }));
  if (revoke) await kim.start({ storeForFriends: true });
  expect([(await itemsAt(world, ann))[0]!.length, ann.eventNames]).toEqual([count, []]);
});

test('a keeper that is offline is named in unheard, without a wait', async () => {
  const { world, ann, cat, kim } = await withKeeper();
  for (const device of [cat, kim]) await device.stop();
  await world.settle();
  const beforeMs = world.time.nowMs;
  await world.until(ann.trip.remove(cat.id));
  expect(world.time.nowMs - beforeMs).toBeLessThan(1_000);
  expect(ann.events).toMatchObject([{ name: 'unheard', person: cat.id, keepers: [kim.id] }]);
});

test('an offline keeper does not matter while the removed device is online', async () => {
  const { world, ann, cat, kim } = await withKeeper();
  await kim.stop();
  await world.settle();
  await world.until(ann.trip.remove(cat.id));
  expect([ann.people, ann.eventNames]).toEqual([['Ann: 1'], []]);
});

test.each([
  ['closed', 0],
  ['deleted', 100 * DAY_MS],
])('a restored device whose store is %s is not caught up, and its removal says so', async (_how, laterMs) => {
  const { world, ann, cat, kim } = await withKeeper();
  const backup = await cat.node.me.backup();
  const dan = await (await world.device('Dan')).join(ann);
  await world.until(ann.trip.remove(dan.id));
  await world.settle();
  world.time.jump(laterMs);
  await world.settle(120_000);
  await addAt(world, cat, 'under a newer key');
  for (const device of [ann, cat]) await device.stop();

  const next = await world.device('Cat', { backup });
  const { app } = await listAt(world, next);
  await world.settle();
  expect(app.status.isCaughtUp).toBe(false);
  await next.stop();
  await next.start();
  await world.settle();
  const result = await world.until(next.node.me.remove(cat.id));
  expect([result, result.unread]).toEqual([[], ['trip']]);
  expect(next.events).toContainEqual(expect.objectContaining({ name: 'unheard', keepers: [kim.id] }));
});

test.each([
  ['is slow to reach', true],
  ['is down', false],
])('a restored device reads a named keeper that it has never met, or names it, if that %s', async (_how, isUp) => {
  const world = new Timed();
  const relay = await world.device('Relay', { storeForAnybody: { maxBytes: 2 ** 24 } });
  const keepers = ['memory://host-0'];
  const [ann, cat] = [await world.device('Ann', { keepers }), await world.device('Cat', { keepers })];
  await ann.open();
  await cat.join(ann);
  const backup = await cat.node.me.backup();
  await ann.stop();
  await addAt(world, cat, 'only at the keeper');
  await cat.stop();
  if (!isUp) await relay.stop();
  world.latencyMs = 700;
  const next = await world.device('Cat', { backup, keepers });
  const { unread } = await world.until(next.node.me.remove(cat.id));
  const named = next.events.flatMap((event) => event.keepers ?? []);
  expect([unread, named, ...(await itemsAt(world, next))]).toEqual(
    isUp ? [[], [], ['only at the keeper']] : [['trip'], keepers, []],
  );
});

test('items that a keeper gets after the first look do not count', () => {
  const chain = { sealed: { id: 'log' }, read: [2, ''] };
  const states = new Map([['log', [5]]]);
  const store = { keeper: 'kim', sealed: { id: 'store' }, states, chains: new Map([['log', chain]]) };
  const keepers = { outside: [store as unknown as RemoteStore], isUsedBy: () => true };
  const backlog = new KeeperBacklog();
  expect(backlog.review(keepers, [], false).sending).toEqual(['kim']);
  states.set('log', [50]);
  chain.read = [5, ''];
  expect(backlog.review(keepers, [], false).sending).toEqual([]);
});
