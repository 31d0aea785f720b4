/** Bob's quota has room for six of Ann's ten offers. */
import { expect, test } from '@jest/globals';
import { Circles, eventsOf } from './circles.ts';
import type { Lender } from './lenders.ts';

const idsAt = ({ app }: Lender): string =>
  app
    .items('offer')
    .map(({ data }) => data.id)
    .sort()
    .join('');

async function full() {
  const town = new Circles();
  const [ann, bob] = [
    await town.lender('Ann'),
    await town.lender('Bob', { node: { limits: { maxSavedBytes: 131_072 } } }),
  ];
  await town.befriend(ann, bob);
  for (const id of 'abcdefghij') await ann.post(id, id.repeat(20_000)).then(() => town.pass(1_000));
  expect(idsAt(bob)).toBe('efghij');
  return { town, ann, bob };
}

test.each(['Ann', 'Bob'])('evicted items return once there is room, when %s starts again', async (who) => {
  const { town, ann, bob } = await full();
  for (const id of 'defgh') await ann.app.withdraw('offer', id);
  await town.settle();
  await town.update(who === 'Ann' ? ann : bob, {});
  await town.pass(60_000);
  expect(idsAt(bob)).toBe('abcij');
});

test('a higher quota brings them back, and not one that the app has removed', async () => {
  const { town, bob } = await full();
  await bob.app.remove(bob.item('j').address);
  await town.update(bob, { node: {} });
  await town.pass(60_000);
  expect(idsAt(bob)).toBe('abcdefghi');
});

test('without room, a new link evicts nothing again', async () => {
  const { town, ann, bob } = await full();
  const { length } = eventsOf(bob, 'evicted');
  await town.update(ann, {});
  await town.pass(60_000);
  expect([idsAt(bob), eventsOf(bob, 'evicted').length]).toEqual(['efghij', length]);
});
