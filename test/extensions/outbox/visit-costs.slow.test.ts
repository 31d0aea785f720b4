/** A visit costs what is new. These tests count round trips, writes and decodings. */
import { afterEach, expect, jest, test } from '@jest/globals';
import type { MemoryLevel } from 'memory-level';
import { KeeperStoreClient } from '../../../src/extensions/keepers/keeper-store-client.ts';
import { KeeperSession } from '../../../src/extensions/outbox/relays/keeper-session.ts';
import { MAX_READS } from '../../../src/extensions/outbox/relays/read-window.ts';
import { Correspondents, write } from '../items/correspondents.ts';
import { Town, Visitor } from './visitors.ts';

afterEach(() => void jest.restoreAllMocks());

/** Holds all requests of one kind until the nodes are idle. @returns the size of each flight */
async function flightsOf(town: Correspondents, kind: 'read' | 'bodyState', work: () => Promise<unknown>) {
  const request = KeeperSession.prototype[kind];
  const held: (() => void)[] = [];
  const spy = jest.spyOn(KeeperSession.prototype, kind).mockImplementation(function (
    this: unknown,
    ...given: unknown[]
  ) {
    return new Promise<void>((go) => held.push(go)).then(() => Reflect.apply(request, this, given));
  });
  await town.until(work());
  const flights = [];
  for (await town.pass(3_000); held.length > 0; await town.pass(3_000))
    flights.push(held.splice(0).map((go) => go()).length);
  spy.mockRestore();
  return flights;
}

test('neither a greeting of 130 items nor its reader needs a round trip for every few', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.visit(cat, () => cat.node.pals.meet(ann.node.id));
  await town.start(ann);
  for (let at = 0; at < 130; at += 1) await ann.post(`${at}`);
  await town.pass(20_000);
  await town.stop(ann);
  await town.start(ann);
  await town.settle();
  expect(await flightsOf(town, 'bodyState', () => ann.node.pals.meet(cat.node.id))).toHaveLength(1);
  await town.stop(ann);
  const flights = await flightsOf(town, 'read', () => town.start(cat));
  expect(cat.shown).toHaveLength(131);
  expect(Math.max(...flights)).toBeLessThanOrEqual(MAX_READS);
  expect(flights.length).toBeLessThanOrEqual(8);
});

test('the bodies of many envelopes come in one round trip', async () => {
  const { town, ann, bob } = await Correspondents.meet();
  await town.start(ann);
  for (let at = 0; at < 12; at += 1) await town.pass(1_000).then(() => ann.post(`${at}`));
  await town.stop(ann);
  expect(await flightsOf(town, 'read', () => town.start(bob))).toContain(12);
});

test('a read that the relay has ended is repeated during the visit', async () => {
  const { town, ann, bob } = await Correspondents.meet();
  await town.visit(ann, () => ann.post('saw'));
  jest.spyOn(KeeperStoreClient.prototype, 'read').mockImplementationOnce((...given) => (given[5]?.(), () => undefined));
  await town.start(bob);
  await town.pass(10_000);
  expect(bob.shown).toEqual(['saw', 'tent']);
});

test('a change of trust makes new objects only of the items that it affects', async () => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  await town.visit(bob, () => bob.post('saw'));
  await town.visit(cat, () => write(cat, 'May I?'));
  await town.start(ann);
  await town.settle();
  const [tent, saw] = [ann.item('tent'), ann.item('saw')];
  const after = (change: Promise<unknown>) => town.until(change).then(() => town.pass(100));
  await after(ann.node.pals.meet(bob.node.id, ['family']));
  expect(ann.item('tent')).toBe(tent);
  await after(ann.node.pals.block(cat.node.id));
  expect(ann.item('tent').replies).toEqual([]);
  await after(ann.node.pals.unblock(cat.node.id));
  expect(ann.item('tent')).toEqual(tent);
  expect(ann.item('saw')).toBe(saw);
});

test('a visit with nothing new writes nothing, even beside a friend who has never had a link', async () => {
  const town = await new Town().startRelay();
  const [ann, bob] = [new Visitor('Ann'), new Visitor('Bob')];
  await town.invite(ann, bob);
  await town.visit(ann, () => town.pass(60_000));
  await town.come(ann);
  await town.pass(10_000);
  const writes = jest.fn();
  (ann.remains.store as MemoryLevel).on('write', writes);
  await town.pass(300_000);
  expect(writes).not.toHaveBeenCalled();
});
