/** A phone is lost, and another takes its place from a backup. */
import { expect, test } from '@jest/globals';
import '../../support/cheap-scrypt.ts';
import { MAX_ROUTE_BYTES } from '../../../src/extensions/items/core/reply-routes.ts';
import { addressed, Circles, eventsOf, FAMILY, offer } from './circles.ts';
import type { Lender } from './lenders.ts';

async function replace(town: Circles, lost: Lender, afterBackup: () => Promise<unknown>): Promise<Lender> {
  await town.settle();
  const backup = await town.until(lost.node.me.backup());
  await afterBackup();
  await town.settle();
  await town.stop(lost);
  const restored = await town.lender('restored', { marks: addressed, node: { backup } });
  await town.until(restored.node.me.confirmRestore());
  await town.pass(30_000);
  return restored;
}

test('a reader without hops left tells a restored author of a withdrawal', async () => {
  const { town, ann } = await new Circles().household();
  for (const id of 'ab') await offer(ann, id, FAMILY);
  const restored = await replace(town, ann, () => ann.app.withdraw('offer', 'a'));
  expect(restored.shown).toEqual(['b']);
});

test('a restored author withdraws an edit that has come back without hops', async () => {
  const { town, ann, bob } = await new Circles().household();
  await ann.post('a');
  const restored = await replace(town, ann, () => ann.post('a', 'edited'));
  await restored.app.withdraw('offer', 'a');
  await town.settle();
  expect(bob.shown).toEqual([]);
});

test.each(['ann', 'bob'] as const)("Cat's reply reaches Ann although %s has lost the phone", async (name) => {
  const people = await new Circles().household();
  const { town, ann, cat } = people;
  await ann.post('a');
  const restored = await replace(town, people[name], async () => {
    await town.stop(people[name]);
    await cat.app.reply(cat.item('a').address, 'answer', 'Friday?');
  });
  expect((name === 'ann' ? restored : ann).letters).toEqual(['Friday?']);
  expect(cat.app.replies()).toMatchObject([{ state: 'left' }]);
});

test('without an outbox, a reader hands a signed edit back, and the app is told of what it may lack', async () => {
  const { town, ann } = await new Circles().household();
  await offer(ann, 'a', FAMILY);
  const restored = await replace(town, ann, () => offer(ann, 'a', FAMILY, 'edited'));
  expect(restored.shown).toEqual(['edited']);
  expect(eventsOf(restored, 'unrecovered')).toMatchObject([{ value: 'old-trust' }, { value: 'no-records' }]);
});

test('an answer whose key the backup lacks is reported', async () => {
  const { town, ann, cat } = await new Circles().household();
  await ann.post('a');
  const restored = await replace(town, cat, () => cat.app.reply(cat.item('a').address, 'answer', 'Friday?'));
  await town.until(restored.node.me.remove(cat.node.id));
  await ann.app.reply(ann.app.replies()[0]!.address, 'answer', 'Yes');
  await town.settle();
  expect(eventsOf(restored, 'missed')).toMatchObject([{ count: 1 }]);
});

test('a forwarder names the replies that it had no room to keep for a restored author', async () => {
  const { town, ann, bob, cat } = await new Circles().household();
  const count = Math.ceil(MAX_ROUTE_BYTES / 8_000);
  await ann.post('a');
  const restored = await replace(town, ann, async () => {
    await town.stop(ann);
    for (let at = 0; at < count; at += 1) await cat.app.reply(cat.item('a').address, 'answer', 'x'.repeat(8_000));
  });
  expect(eventsOf(bob, 'evicted')).toMatchObject([{ count: count - restored.letters.length }]);
});
