/** A backup is a snapshot: its device says when it is out of date, and a restored one says what it has brought back. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../../src/index.ts';
import { addAt, listAt } from '../../groups/support/list-app.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';
import '../../../support/cheap-scrypt.ts';

const runTips = (world: Timed, { node }: Device) =>
  world.until(node.run('tips', withGossip({}, { marks: defineMarks({ tip: String }) })));

const CHANGES: Readonly<Record<string, (world: Timed, bob: Device, ann: Device) => Promise<unknown>>> = {
  'a new friend': async (world, bob) => bob.befriend(await world.device('Cat')),
  'a dropped friend': (world, bob, ann) => world.until(bob.node.pals.part(ann.id)),
  'a label': (world, bob, ann) => world.until(bob.node.pals.meet(ann.id, ['family'])),
  'a block': async (world, bob) => world.until(bob.node.pals.block((await world.device('Cat')).id)),
  'a trust policy': async (world, bob) => world.until((await runTips(world, bob)).configure({ hops: 0 })),
  'a new group': (_world, bob) => bob.node.group('notes'),
  'a group that was left': (world, bob) => world.until(bob.trip.leave()),
  'a linked device': (_world, bob) => bob.link(),
};

test.each(Object.keys(CHANGES))('%s makes a backup stale, also after a restart', async (change) => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.meet(bob);
  await bob.node.me.backup();
  expect(bob.node.me.isBackupStale).toBe(false);
  await CHANGES[change]!(world, bob, ann);
  await world.settle(6_000);
  expect(bob.node.me.isBackupStale).toBe(true);
  await bob.stop();
  expect((await bob.start()).node.me.isBackupStale).toBe(true);
});

test('messages, restarts, apps and the devices of friends leave a backup fresh, and a new one mends a stale one', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  expect([bob.node.me.isBackupStale, bob.node.me.restored]).toEqual([false, undefined]);
  await bob.node.me.backup();
  await bob.say('hello');
  await runTips(world, bob);
  await ann.link();
  await bob.stop();
  await bob.start();
  await world.settle();
  expect(bob.node.me.isBackupStale).toBe(false);

  await bob.node.group('notes');
  await bob.node.me.backup();
  expect(bob.node.me.isBackupStale).toBe(false);
  await world.until(bob.node.me.revoke(bob.node.me.backups[0]!.id));
  expect(bob.node.me.isBackupStale).toBe(true);
});

test.each([false, true])(
  'a restored device names the date and the friends (meets the old device: %s)',
  async (meets) => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    await ann.meet(bob);
    const backup = await bob.node.me.backup();
    const atMs = bob.node.me.backedUpMs;
    await world.settle();
    if (!meets) await bob.stop();
    const next = await world.device('Bob', { backup });
    await next.befriend(await world.device('Cat'));
    await world.settle();
    for (const device of [bob, next]) await device.stop();
    const { me } = (await next.start()).node;
    expect(me.restored).toMatchObject({ atMs, friends: [{ id: ann.id, name: 'Ann' }] });
    const result = await world.until(me.remove(bob.id));
    expect([Object.keys(result), result.mayBeInNewerGroups]).toEqual([[], !meets]);
  },
);

test('a restored device is caught up only once it has the entries of a member who is online', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const backup = await bob.node.me.backup();
  await bob.stop();
  await addAt(world, ann, 'newer');
  const list = await listAt(world, await world.device('Bob', { backup }));
  const shown: number[] = [];
  list.app.status$.subscribe(({ isCaughtUp }) => isCaughtUp && shown.push(list.items.length));
  await world.settle();
  expect(shown[0]).toBe(1);
});
