/** A class beside a later version of itself, which has the method `addOnce`. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip } from '../../../../src/index.ts';
import { Timed } from '../../groups/support/timed.ts';
import { People } from '../../../node/status/lists.ts';
import { next } from '../../../support/nodes.ts';
import { friends, numbered, type Setup } from './friend.ts';
import { List } from './shared.ts';

const V1 = { add: String };
const V2 = { add: String, addOnce: String };

/** Ann has called the new method. Cat is on version 1, and Dan and Eve have no friends yet. */
async function afterNewCall(hops: number, setupOfCat: Setup = {}) {
  const [ann, cat, dan, eve] = await friends(new Timed(), { hops }, { methods: V1, ...setupOfCat }, {}, {});
  await ann.befriend(cat);
  await ann.add('old');
  expect(cat.app.status.isOutdated).toBeUndefined();
  const flagged = next(cat.app.status$, ({ isOutdated }) => isOutdated === true);
  await ann.do(ann.app.call.addOnce('new'));
  await flagged;
  return { ann, cat, dan, eve };
}

test('a class is told once at each start that it is outdated, until its update', async () => {
  const { ann, cat } = await afterNewCall(1);
  await ann.do(ann.app.call.addOnce('newer'));
  await ann.device.stop();
  expect(cat.eventsNamed('outdated')).toMatchObject([{ method: 'addOnce' }]);
  expect(await next(cat.app.events$, ({ name }) => name === 'outdated')).toMatchObject({ method: 'addOnce' });
  await cat.start();
  expect([cat.eventsNamed('outdated').length, cat.app.status.isOutdated]).toEqual([1, true]);
  await cat.start({ methods: V2 });
  expect([cat.eventsNamed('outdated'), cat.app.status.isOutdated, cat.items]).toEqual([[], undefined, ann.items]);
});

test('a newcomer gets a quarantined call within its hops', async () => {
  const { ann, cat, dan, eve } = await afterNewCall(2);
  await ann.device.stop();
  await dan.befriend(await cat.start(), eve);
  expect([dan.items, eve.items]).toEqual([['old', 'new'], []]);
});

test.each([V1, V2])('a quarantined call keeps its hops when the seen-set forgets it (%#)', async (methods) => {
  const { ann, cat, dan } = await afterNewCall(2, {
    node: { limits: { maxSeen: 100, maxPayloadWindowBytes: 65_536 } },
  });
  await ann.device.stop();
  await cat.add(...numbered('c', 400, 1_000));
  await dan.befriend(await cat.start({ methods }));
  expect(dan.items.includes('new')).toBe(true);
});

test.each<[string, number, Setup, string[]]>([
  ['has no hops left', 1, {}, []],
  ['has an argument that the schema refuses', 2, { methods: { ...V1, addOnce: z.never() } }, ['old']],
])('a quarantined call is not offered if it %s', async (_, hops, setup, items) => {
  const { cat, dan } = await afterNewCall(hops, setup);
  await dan.befriend(cat);
  expect(dan.items).toEqual(items);
});

test('a quarantined call is neither offered nor reported while its author is blocked', async () => {
  const { ann, cat, dan } = await afterNewCall(2);
  await ann.device.stop();
  await cat.do(cat.pals.block(ann.id));
  await dan.befriend(await cat.start());
  expect([dan.items, cat.app.status.isOutdated]).toEqual([[], undefined]);
  await cat.do(cat.pals.unblock(ann.id));
  expect(dan.items).toEqual(['old', 'new']);
});

test('a class in a group stays outdated when a checkpoint covers the call of the unknown method', async () => {
  const people = new People();
  const [ann, cat] = [await people.node('Ann'), await people.node('Cat')];
  await people.until(cat.accept(await (await ann.group('trip')).invite()));
  const run = async (node: typeof ann, methods: typeof V1) => {
    const list = new List();
    const snapshot = { save: () => list.items, load: (items: readonly string[]) => list.load(items) };
    const object = withGossip(list, {
      methods: methods as typeof V2,
      reset: () => list.load([]),
      adopt: () => [],
      snapshot,
      hops: 1,
    });
    return { list, app: await node.run('list', object, { in: await node.group('trip') }) };
  };
  const { app } = await run(ann, V2);
  let atCat = await run(cat, V1);
  await app.call.addOnce('new');
  await people.reaches(atCat.app, { isOutdated: true });
  for (let n = 0; n < 11; n += 1) await Promise.all(numbered('c', 100).map((item) => atCat.app.call.add(item)));
  // The first start tries the failed call again.
  for (const methods of [V1, V1]) atCat = await atCat.app.close().then(() => run(cat, methods));
  expect([atCat.list.adds < 1_000, atCat.app.status.isOutdated]).toEqual([true, true]);
  await atCat.app.close();
  expect((await run(cat, V2)).app.status.isOutdated).toBeUndefined();
});
