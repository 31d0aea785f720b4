/** Documents that only a keeper or a member-hosted store holds when a group is upgraded or rotates its key. */
import { expect, test } from '@jest/globals';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { done, keeperOf, startAll, stopAll } from '../../roles/ranked.ts';
import { Timed, type Device } from '../../support/timed.ts';

async function write(world: Timed, { trip }: Device, item: string): Promise<void> {
  openDoc(trip).getArray('list').push([item]);
  await world.settle();
}

async function read(world: Timed, { trip }: Device): Promise<unknown[]> {
  const list = openDoc(trip).getArray('list');
  await world.settle();
  return list.toArray();
}

/** Ann has written a document and is offline. Only the store that Bob hosts has it, and Bob has upgraded the group. */
async function hostedByBob(): Promise<{ world: Timed; bob: Device; cat: Device }> {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await stopAll(bob, cat);
  await bob.start({ storeForFriends: true });
  await write(world, ann, 'milk');
  await stopAll(ann);
  await done(world, bob.trip.upgrade());
  return { world, bob, cat };
}

test('a document at a keeper reaches a member and a newcomer after an upgrade by a member who never opened it', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await keeperOf(world, ann, bob, cat);
  await stopAll(bob, cat);
  await write(world, ann, 'milk');
  await stopAll(ann);
  await startAll(world, bob);
  await done(world, bob.trip.upgrade());
  const dan = await (await world.device('Dan')).join(bob);
  await stopAll(bob);
  expect(await read(world, dan)).toEqual(['milk']);
  await stopAll(dan);
  await startAll(world, cat);
  expect([cat.trip.protocolVersion, await read(world, cat)]).toEqual([3, ['milk']]);
});

test('a document in a member-hosted store reaches another member after an upgrade', async () => {
  const { world, cat } = await hostedByBob();
  await startAll(world, cat);
  expect([cat.trip.protocolVersion, await read(world, cat)]).toEqual([3, ['milk']]);
});

test('a member-hosted store outlasts the move of the last member and a restart, and serves a newcomer', async () => {
  const { world, bob, cat } = await hostedByBob();
  await startAll(world, cat, world.devices[0]!);
  await stopAll(...world.devices);
  await bob.start({ storeForFriends: true });
  expect(await read(world, await (await world.device('Dan')).join(bob))).toEqual(['milk']);
});

test('a member who is removed after the upgrade cannot change a document through the earlier stores', async () => {
  const world = new Timed(2);
  const [ann, bob, mal] = await world.group('Ann', 'Bob', 'Mal');
  await keeperOf(world, ann, bob, mal);
  await stopAll(mal);
  await write(world, ann, 'milk');
  await done(world, ann.trip.upgrade());
  await done(world, ann.trip.remove(mal.id));
  await stopAll(ann, bob);
  await mal.start();
  await write(world, mal, 'poison');
  await startAll(world, ann);
  expect(await read(world, ann)).toEqual(['milk']);
});

test('a document at a keeper reaches the members after a removal by one who never opened it', async () => {
  const world = new Timed(3);
  const [bob, ann, cat, mal] = await world.group('Bob', 'Ann', 'Cat', 'Mal');
  await keeperOf(world, ann, bob, cat, mal);
  await stopAll(bob, cat, mal);
  await write(world, ann, 'milk');
  await stopAll(ann);
  await startAll(world, bob);
  await done(world, bob.trip.remove(mal.id));
  await stopAll(bob);
  await mal.start();
  await write(world, mal, 'poison');
  await stopAll(mal);
  await startAll(world, cat);
  expect(await read(world, cat)).toEqual(['milk']);
  await stopAll(cat);
  await startAll(world, bob);
  expect(await read(world, bob)).toEqual(['milk']);
});

/** Ann has written a document in a v2 group, and is offline like all the others. Only the keeper has the document. */
async function atKeeper(): Promise<{ world: Timed; bob: Device; cat: Device; mal: Device; keeper: Device }> {
  const world = new Timed(2);
  const [bob, ann, cat, mal] = await world.group('Bob', 'Ann', 'Cat', 'Mal');
  const keeper = await keeperOf(world, ann, bob, cat, mal);
  await stopAll(bob, cat, mal);
  await write(world, ann, 'milk');
  await stopAll(ann);
  return { world, bob, cat, mal, keeper };
}

/** Ann has written a document in a v2 group, and has left. Bob, the only other member, is offline and knows neither. */
async function leftByAnn(friendOf: string): Promise<{ world: Timed; bob: Device }> {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await keeperOf(world, ...(friendOf === 'both' ? [ann, bob] : [ann]));
  await stopAll(bob);
  await write(world, ann, 'milk');
  await world.until(ann.trip.leave());
  await stopAll(ann);
  return { world, bob };
}

async function poison(world: Timed, mal: Device): Promise<void> {
  await mal.start();
  await write(world, mal, 'poison');
  await stopAll(mal);
}

test.each(['both', 'the author'])(
  'the last member gets the document of a leaver after a key rotation and then an upgrade, from a friend of %s',
  async (friendOf) => {
    const { world, bob } = await leftByAnn(friendOf);
    await startAll(world, bob);
    await done(world, bob.trip.upgrade());
    await stopAll(bob);
    await startAll(world, bob);
    expect(await read(world, bob)).toEqual(['milk']);
  },
);

test('a document at a keeper reaches a member who missed a removal and then an upgrade', async () => {
  const { world, bob, cat, mal } = await atKeeper();
  await startAll(world, bob);
  await done(world, bob.trip.remove(mal.id, { force: true }));
  await done(world, bob.trip.upgrade());
  await stopAll(bob);
  await poison(world, mal);
  await startAll(world, cat);
  expect([cat.trip.protocolVersion, await read(world, cat)]).toEqual([3, ['milk']]);
});

test.each(['before', 'after'])(
  'a document outlasts a removal and then an upgrade while its keeper is offline, if it is opened %s the keeper returns',
  async (when) => {
    const { world, bob, mal, keeper } = await atKeeper();
    await stopAll(keeper);
    await startAll(world, bob);
    await done(world, bob.trip.remove(mal.id, { force: true }));
    await done(world, bob.trip.upgrade());
    if (when === 'before') await read(world, bob);
    await keeper.start({ storeForFriends: true });
    await world.settle(120_000);
    expect(await read(world, bob)).toEqual(['milk']);
    const dan = await (await world.device('Dan')).join(bob);
    await stopAll(bob);
    expect(await read(world, dan)).toEqual(['milk']);
  },
);

test.each(['both', 'the author'])(
  'the last member gets the document of a leaver after an upgrade at its start and then a key rotation, from a friend of %s',
  async (friendOf) => {
    const { world, bob } = await leftByAnn(friendOf);
    await bob.start();
    await done(world, bob.trip.upgrade());
    await stopAll(bob);
    await startAll(world, bob);
    expect([bob.trip.people.length, await read(world, bob)]).toEqual([1, ['milk']]);
  },
);

test('a document outlasts an upgrade and then a removal, without the later changes of the removed member', async () => {
  const { world, bob, cat, mal } = await atKeeper();
  await startAll(world, bob, cat);
  await done(world, bob.trip.upgrade());
  await stopAll(cat);
  await done(world, bob.trip.remove(mal.id));
  await stopAll(bob);
  await poison(world, mal);
  for (const member of [cat, bob]) {
    await startAll(world, member);
    expect(await read(world, member)).toEqual(['milk']);
    await stopAll(member);
  }
});
