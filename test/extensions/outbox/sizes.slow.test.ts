/** Outboxes that are long, full, or for many friends. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { MAX_FRIEND_DEVICES } from '../../../src/base/limits.ts';
import { defineMarks, withGossip, type GossipStatus } from '../../../src/index.ts';
import { MAX_CHAIN_BYTES } from '../../../src/extensions/outbox/core/own-chain.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { next } from '../../support/nodes.ts';
import { DAY_MS, named, Town, Visitor } from './visitors.ts';

const mayClose = ({ unconfirmed, isSyncing }: GossipStatus): boolean => unconfirmed === 0 && !isSyncing;
const addAbsent = ({ node }: Visitor, length: number) =>
  Promise.all(Array.from({ length }, () => node.pals.meet(createIdentity().id)));

async function burst(town: Town, one: Visitor, count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) one.chat.say(`${town.clock.now()} ${at}`.padEnd(950));
  await town.until(next(one.app.status$, mayClose));
}

test('a newcomer downloads none of the envelopes from before it came, however recent', async () => {
  const town = await new Town().startRelay();
  const [ann] = await town.line(['ann', 'bob']);
  const cat = new Visitor('cat');
  await town.visit(cat, () => cat.node.pals.meet(ann.id));
  await town.come(ann);
  await burst(town, ann, 200);
  await town.until(ann.node.pals.meet(cat.id));
  await town.say(ann, 'welcome');
  await town.leave(ann);
  await town.come(cat);
  await town.pass(5_000);
  expect(cat.got).toEqual(['welcome']);
  expect(cat.node.metrics().receivedBytes).toBeLessThan(20_000);
});

test('a reader of a long chain has its first lines after a small part of it', async () => {
  const town = await new Town().startRelay();
  const [ann, bob] = await town.line(['ann', 'bob']);
  await town.visit(ann, () => burst(town, ann, 1_000));
  const downloads: number[] = [];
  bob.chat.onLine = async () => void downloads.push(bob.node.metrics().receivedBytes);
  await town.visit(bob);
  expect(downloads[0]).toBeLessThan(200_000);
});

test('an outbox at its limit goes on sending, and reports the lines that make way', async () => {
  const town = await new Town().startRelay();
  const [ann] = await town.line(['ann', 'bob']);
  await town.come(ann);
  while (ann.node.metrics().outbox!.bytes < MAX_CHAIN_BYTES - 500_000) await burst(town, ann, 400);
  expect(named(ann, 'outbox-trimmed')).toEqual([]);
  for (let made = 0; made < 30; made += 1) await burst(town, ann, 20);
  expect(named(ann, 'outbox-trimmed')[0]).toMatchObject({ agent: 'chat', reason: 'size' });
  expect(Math.abs(ann.node.metrics().outbox!.bytes - MAX_CHAIN_BYTES)).toBeLessThan(50_000);
});

test('both ends learn of lines that left a full backlog while the relay was away', async () => {
  const town = await new Town().startRelay();
  const limits = { maxPayloadWindowBytes: 2 ** 20 };
  const [cat, ann, bob] = await town.line(['cat', 'ann', 'bob'], { outbox: true, limits });
  await town.main.stop();
  // Cat confirms the lines, so Ann is not refused.
  for (const one of [ann, cat]) await town.come(one);
  // 18 MB: more than the journal and the cache in RAM hold.
  for (let at = 0; at < 300; at += 1) {
    await ann.app.publish('line', `${at}`.padEnd(60_000));
    if (at % 10 === 9) await town.pass(2_000);
  }
  await town.leave(cat);
  await town.startRelay();
  await town.until(next(ann.app.status$, mayClose));
  await town.leave(ann);
  await town.visit(bob, () => next(bob.app.status$, mayClose));
  const count = 300 - bob.got.length;
  expect(named(ann, 'outbox-trimmed')).toMatchObject([{ reason: 'size', count }]);
  expect(named(bob, 'missed')).toMatchObject([{ count }]);
});

test('the limit of friends warns early, shows in the status, and ends with a drop', async () => {
  const town = await new Town().startRelay();
  const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
  ann.sharing = { tell: 'targets' };
  await town.visit(bob, () => bob.node.pals.meet(ann.id));
  await town.main.stop();
  await town.come(ann);
  await town.until(addAbsent(ann, MAX_FRIEND_DEVICES));
  expect([named(ann, 'many-friends'), ann.app.status.needsMeeting]).toMatchObject([[{ devices: 720 }], undefined]);
  const [first] = ann.node.pals.targets();
  await town.until(ann.node.pals.meet(bob.id));
  expect([named(ann, 'many-friends').length, ann.app.status.needsMeeting]).toEqual([2, true]);
  await town.until(ann.node.pals.part(first!));
  await town.say(ann, 'hello');
  expect(ann.app.status.needsMeeting).toBeUndefined();
  await town.startRelay();
  await town.until(next(ann.app.status$, mayClose));
  await town.leave(ann);
  await town.visit(bob);
  expect(bob.got).toEqual(['hello']);
});

test('withdrawals for many friends do not fill the queue of the app', async () => {
  const town = await new Town().startRelay();
  const ann = new Visitor('ann');
  await town.come(ann);
  await town.until(addAbsent(ann, 150));
  const marks = defineMarks({ offer: { schema: z.object({ id: z.number() }), key: 'id', ttlMs: DAY_MS } });
  const app = await town.until(ann.node.run('offers', withGossip({}, { marks, tell: 'targets' })));
  const ids = [...Array(100).keys()];
  await town.until(Promise.all(ids.map((id) => app.publish('offer', { id }))));
  await town.until(Promise.all(ids.map((id) => app.withdraw('offer', id))));
  const refusals: unknown[] = [];
  const use = async () => {
    while (app.status.unconfirmed > 0) await app.withdraw('offer', -1).catch((error: unknown) => refusals.push(error));
    await app.withdraw('offer', -1).catch((error: unknown) => refusals.push(error));
  };
  await town.until(use());
  expect(refusals).toEqual([]);
});
