/** Objects among friends who fill their logs, change devices and block each other. */
import { expect, test } from '@jest/globals';
import { withGossip } from '../../../../src/index.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';
import { eventsOf, List } from './shared.ts';

async function listAt(world: Timed, { node }: Device, hops = 1) {
  const list = new List();
  const shared = withGossip(list, { methods: { add: String }, reset: () => list.load([]), adopt: () => [], hops });
  const running = node.run('list', shared).then((app) => ({ app, incomplete: eventsOf(app, 'incomplete') }));
  const { app, incomplete } = await world.until(running);
  const add = async (...items: string[]): Promise<void> => {
    for (const item of items) await world.until(app.call.add(item));
    await world.settle(6_000);
  };
  return { list, app, add, incomplete };
}

test('calls that do not fit wait for a start with room, and the app says so until then', async () => {
  const world = new Timed();
  const limits = { maxSavedBytes: 20_000 };
  const [ann, bob] = [await world.device('Ann'), await world.device('Bob', { limits })];
  const atAnn = await listAt(world, ann);
  let atBob = await listAt(world, bob);
  await ann.befriend(bob);
  await atAnn.add(...Array.from({ length: 30 }, (_, i) => String(i).padEnd(1_000)));
  // More starts than it takes to set aside a message that kills the process.
  for (let start = 0; start < 6; start += 1) {
    expect(atBob.incomplete).toHaveLength(1);
    expect(atBob.list.items.length).toBeLessThan(20);
    await bob.stop();
    atBob = await listAt(world, await bob.start({ limits }));
    await world.settle(2_000);
  }
  await bob.stop();
  atBob = await listAt(world, await bob.start());
  await world.settle();
  expect(atBob.list.items).toEqual(atAnn.list.items);
  expect(atBob.incomplete).toEqual([]);
});

test('with one hop, a new device gets all calls from another one, and friends get only those of the person', async () => {
  const world = new Timed();
  const [ann, bob, cat] = [await world.device('Ann'), await world.device('Bob'), await world.device('Cat')];
  await ann.befriend(bob);
  const [atAnn, atBob] = [await listAt(world, ann), await listAt(world, bob)];
  await world.until(atAnn.app.configure({ hops: 0 }));
  await atAnn.add('at home');
  await world.until(atAnn.app.configure({ hops: 1 }));
  await atAnn.add('ann');
  await atBob.add('bob');
  const phone = await ann.link();
  await listAt(world, phone);
  await world.settle();
  for (const one of [ann, bob]) await one.stop();
  const [atTablet, atCat] = [await listAt(world, await phone.link()), await listAt(world, cat)];
  await phone.befriend(cat);
  await world.settle();
  expect([atTablet.list.items, atCat.list.items]).toEqual([['ann', 'bob'], ['ann']]);
});

test('with one hop, a friend gives a new device the calls of its owner, and none of other friends', async () => {
  const world = new Timed();
  const [ann, bob, cat] = [await world.device('Ann'), await world.device('Bob'), await world.device('Cat')];
  for (const one of [ann, cat]) await one.befriend(bob);
  await listAt(world, bob);
  await (await listAt(world, cat)).add('cat');
  await (await listAt(world, ann)).add('ann');
  const phone = await ann.link();
  await world.settle();
  await ann.stop();
  const atPhone = await listAt(world, phone);
  await world.settle();
  expect(atPhone.list.items).toEqual(['ann']);
});

test('a block follows the later devices of a former friend, also once the blocked one is removed', async () => {
  const world = new Timed();
  const [ann, bob, cat] = [await world.device('Ann'), await world.device('Bob'), await world.device('Cat')];
  for (const one of [bob, cat]) await one.befriend(ann);
  await bob.befriend(cat);
  const [atAnn, atBob] = [await listAt(world, ann, 2), await listAt(world, bob, 2)];
  await world.until(ann.node.pals.block(cat.id));
  await world.until(ann.node.pals.part(cat.id));
  const phone = await cat.link();
  const atPhone = await listAt(world, phone, 2);
  await world.settle();
  await atPhone.add('linked');
  await world.until(phone.node.me.remove(cat.id));
  await world.settle();
  await atPhone.add('alone');
  await atBob.add('bob');
  expect([atBob.list.items, atAnn.list.items]).toEqual([['linked', 'alone', 'bob'], ['bob']]);
  expect(ann.node.pals.targets()).toEqual([bob.id]);
});

test('a call that was made with no hops stays at home after a restore', async () => {
  const world = new Timed();
  const [ann, bob] = [await world.device('Ann'), await world.device('Bob')];
  await ann.befriend(bob);
  const atAnn = await listAt(world, ann);
  await world.until(atAnn.app.configure({ hops: 0 }));
  await atAnn.add('private');
  await world.until(atAnn.app.configure({ hops: 1 }));
  await atAnn.add('shared');
  const backup = await ann.node.me.backup();
  await ann.stop();
  const restored = await world.device('Ann', { backup });
  await world.until(restored.node.me.confirmRestore());
  const atRestored = await listAt(world, restored);
  await world.settle();
  const atBob = await listAt(world, bob);
  await world.settle();
  expect([atRestored.list.items, atBob.list.items]).toEqual([['private', 'shared'], ['shared']]);
});

test.each(['block', 'part'] as const)('%s takes the id of a person whose first device is gone', async (call) => {
  const world = new Timed();
  const [ann, laptop] = [await world.device('Ann'), await world.device('Bob')];
  await ann.befriend(laptop);
  const phone = await laptop.link();
  await laptop.stop();
  await world.until(phone.node.me.remove(laptop.id));
  const [atAnn, atBob] = [await listAt(world, ann), await listAt(world, phone)];
  await atAnn.add('before');
  await world.until(ann.node.pals[call](laptop.id));
  await atAnn.add('after');
  expect(atBob.list.items).toEqual(['before']);
});
