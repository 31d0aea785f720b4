/** Data that only a keeper holds when it becomes a member of the group, on whole nodes with a virtual clock. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip } from '../../../../../../src/index.ts';
import { openDoc } from '../../../../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../../../support/timed.ts';

const textAt = ({ trip }: Device) => openDoc(trip).getText('text');

/** Runs an app in the group whose state is a list. */
async function listAt({ node, trip }: Device) {
  const items: string[] = [];
  const list = { add: (item: string): void => void items.push(item) };
  const app = await node.run('list', withGossip(list, { methods: { add: z.string() } }), { in: trip });
  return { items, app };
}

/** Ann has written a message and a document while Bob and Cat were offline. Only the keeper is still running. */
async function leftAtKeeper() {
  const world = new Timed(3);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const keeper = await world.device('Keeper', { storeForFriends: true });
  for (const friend of [ann, bob, cat]) await friend.befriend(keeper);
  await world.settle();
  for (const device of [bob, cat]) await device.stop();
  textAt(ann).insert(0, 'milk');
  await ann.say('hello');
  expect(ann.trip.keepers).toMatchObject([{ hasAll: true }]);
  return { world, ann, bob, cat, keeper };
}

test.each([
  'nothing else',
  'a restart',
  'a key rotation',
  'the removal of that keeper',
  'the departure of that keeper',
])('a member gets a document from a keeper that has joined the group, after %s', async (after) => {
  const { world, ann, bob, cat, keeper } = await leftAtKeeper();
  await world.until(ann.trip.setRole(bob.id, 'admin'));
  await world.settle();
  await ann.stop();
  await bob.start();
  await world.settle();
  await keeper.join(bob);
  if (after === 'a restart') await bob.stop().then(() => bob.start());
  if (after === 'a key rotation') await world.until(bob.trip.remove(cat.id));
  if (after === 'the removal of that keeper') await world.until(bob.trip.remove(keeper.id));
  if (after === 'the departure of that keeper') await world.until(keeper.trip.leave());
  await world.settle();
  const text = textAt(bob);
  await world.settle();
  expect(text.toJSON()).toBe('milk');
});

test('a document that was pinned before its keeper joined reaches the successor of its author, and that keeper', async () => {
  const { world, ann, bob, keeper } = await leftAtKeeper();
  await world.until(ann.trip.leave({ successor: bob.id }));
  await ann.stop();
  await bob.start();
  await world.settle();
  await keeper.join(bob);
  const texts = [bob, keeper].map(textAt);
  await world.settle();
  expect(texts.map((text) => text.toJSON())).toEqual(['milk', 'milk']);
});

test.each([false, true])(
  'a member that hears of the join while the keeper is offline reads its messages and app entries later (restart: %s)',
  async (isRestarted) => {
    const { world, ann, bob, cat, keeper } = await leftAtKeeper();
    await ann.stop();
    await cat.start();
    await world.until((await listAt(cat)).app.call.add('tea'));
    await cat.say('only at the keeper');
    await cat.stop();
    // The keeper's node joins with its keeper agent off, so that Ann cannot read Cat's data from it.
    await keeper.stop();
    await keeper.start();
    await ann.start();
    await keeper.join(ann);
    await keeper.stop();
    await bob.start();
    await world.settle();
    await ann.stop();
    expect([bob.people.length, bob.texts]).toEqual([4, ['hello']]);
    if (isRestarted) await bob.stop().then(() => bob.start());
    await keeper.start({ storeForFriends: true });
    const { items } = await listAt(bob);
    await world.settle();
    expect([bob.texts, items]).toEqual([['hello', 'only at the keeper'], ['tea']]);
  },
);

test('a member that was offline when its keeper joined learns of that from the keeper alone', async () => {
  const { world, ann, bob, keeper } = await leftAtKeeper();
  await keeper.join(ann);
  await ann.stop();
  await bob.start();
  await bob.say('back');
  const text = textAt(bob);
  await world.settle();
  expect([bob.people.length, keeper.texts, text.toJSON()]).toEqual([4, ['hello', 'back'], 'milk']);
});

test('a removed member cannot change a document through the store of a keeper that has joined', async () => {
  const { world, ann, bob, cat, keeper } = await leftAtKeeper();
  await world.until(ann.trip.setRole(bob.id, 'admin'));
  await world.settle();
  await ann.stop();
  await bob.start();
  await world.settle();
  await keeper.join(bob);
  await world.until(bob.trip.remove(cat.id));
  await world.settle();
  await bob.stop();
  await cat.start();
  textAt(cat).insert(0, 'forged');
  await world.settle();
  await cat.stop();
  await bob.start();
  const text = textAt(bob);
  await world.settle();
  expect(text.toJSON()).toBe('milk');
});
