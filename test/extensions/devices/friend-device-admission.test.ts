/** A device that was restored from a backup gets the groups that its user joined later, from a friend. */
import { expect, test } from '@jest/globals';
import { provenGroupsIn } from '../../../src/extensions/devices/group-entries.ts';
import { contextOf } from '../../../src/extensions/groups/keys/group-credentials.ts';
import { signed } from '../../../src/extensions/groups/keys/keyring.ts';
import { concat } from '../../../src/base/util/concat.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { Timed } from '../groups/support/timed.ts';
import '../../support/cheap-scrypt.ts';

/** Ann has a backup from before she joined Cat's group. Only Bob is her friend. */
async function trip(version?: 2 | 3) {
  const world = new Timed(version);
  const [cat, bob] = await world.group('Cat', 'Bob');
  const ann = await world.device('Ann');
  await ann.befriend(bob);
  const backup = await ann.node.me.backup();
  await ann.join(bob);
  await ann.say('tickets');
  const restore = async () => {
    const next = await world.device('Ann', { backup });
    await world.settle();
    return next;
  };
  return { world, ann, bob, cat, backup, restore };
}

test('a friend admits the restored device, also to a group that it has not opened, and to no other', async () => {
  const { world, ann, bob, cat, restore } = await trip();
  await bob.node.group('diary');
  await Promise.all([ann.stop(), bob.stop()]);
  await bob.start({}, false);
  const next = await restore();
  expect(next.node.groups).toEqual(['trip']);
  await next.open();
  await next.say('back');
  expect([next.texts, cat.texts]).toEqual([
    ['tickets', 'back'],
    ['tickets', 'back'],
  ]);

  await world.until(next.node.me.remove(ann.id));
  await world.settle();
  await ann.start();
  await cat.say('after');
  expect([cat.people, next.texts.at(-1), ann.texts]).toEqual([['Ann: 1', 'Bob: 1', 'Cat: 1'], 'after', ['tickets']]);
});

test('the restored device gets the group although it removed the lost one before it met the friend', async () => {
  const { world, ann, bob, cat, restore } = await trip();
  await Promise.all([ann.stop(), bob.stop()]);
  const next = await restore();
  await world.until(next.node.me.remove(ann.id));
  await bob.start();
  await world.settle(120_000);
  await next.open();
  await cat.say('after');
  expect(next.texts).toEqual(['tickets', 'after']);
  expect(cat.trip.people.find(({ name }) => name === 'Ann')?.devices).toEqual([next.id]);
});

test('a member of an earlier group admits the restored device, and removes the lost one, without being a friend', async () => {
  const world = new Timed();
  const [bob, ann] = await world.group('Bob', 'Ann');
  const backup = await ann.node.me.backup();
  const club = await bob.node.group('club');
  await world.until(ann.node.accept(await world.until(club.invite())));
  await world.settle();
  await ann.stop();
  const next = await world.device('Ann', { backup });
  await world.settle();
  expect(next.node.groups).toEqual(['club', 'trip']);
  await world.until(next.node.me.remove(ann.id));
  await world.settle();
  await world.until(club.send('after'));
  await world.settle();
  expect(club.people.flatMap(({ devices }) => devices).sort()).toEqual([bob.id, next.id].sort());
  expect((await next.node.group('club')).history.map(({ data }) => data)).toEqual(['after']);
  expect([bob.node.pals.targets(), next.node.pals.targets()]).toEqual([[], []]);
});

test('a running device of the user admits the restored one as the same person', async () => {
  const { cat, restore } = await trip();
  await restore();
  expect(cat.people).toEqual(['Ann: 2', 'Bob: 1', 'Cat: 1']);
});

test('removing the person removes the restored device, too', async () => {
  const { world, ann, cat, restore } = await trip();
  await ann.stop();
  await restore();
  await world.until(cat.trip.remove(ann.id));
  expect(cat.people).toEqual(['Bob: 1', 'Cat: 1']);
});

test.each(['removed', 'left', 'blocked'])('the restored device gets nothing if its user is %s', async (how) => {
  const { world, ann, bob, cat, restore } = await trip();
  if (how === 'removed') await world.until(cat.trip.remove(ann.id));
  else await world.until(how === 'left' ? ann.trip.leave() : bob.node.pals.block(ann.id));
  await world.settle();
  await ann.stop();
  const before = cat.people;
  expect([(await restore()).node.groups, cat.people]).toEqual([[], before]);
});

test.each(['reader', 'admins only', 'v2'])('a friend who cannot admit the device is told: %s', async (why) => {
  const { world, ann, bob, cat, restore } = await trip(why === 'v2' ? 2 : 3);
  if (why === 'reader') await world.until(cat.trip.setRole(ann.id, 'reader'));
  if (why === 'admins only') await world.until(cat.trip.setInviters('admins'));
  await ann.stop();
  expect((await restore()).node.groups).toEqual([]);
  expect(bob.events).toContainEqual(expect.objectContaining({ name: 'not-linked', person: ann.id }));
});

test('a revoked backup gets nothing from a friend who has heard of that only in the group', async () => {
  const { world, ann, bob, cat, restore } = await trip();
  await bob.stop();
  expect(await world.until(ann.node.me.revoke(ann.node.me.backups[0]!.id))).toEqual([]);
  await world.settle();
  await ann.stop();
  await bob.start();
  await world.settle();
  expect([(await restore()).node.groups, cat.people]).toEqual([[], ['Ann: 1', 'Bob: 1', 'Cat: 1']]);
});

test('a friend who had not heard of a revocation removes the device once it does', async () => {
  const { world, ann, bob, cat, restore } = await trip();
  await Promise.all([bob.stop(), cat.stop()]);
  await world.until(ann.node.me.revoke(ann.node.me.backups[0]!.id));
  await ann.stop();
  await bob.start();
  const thief = await restore();
  await thief.open();
  await thief.stop();
  await ann.start();
  await world.settle(120_000);
  await thief.start();
  await bob.say('after');
  expect([bob.people, ann.texts.at(-1), thief.texts]).toEqual([['Ann: 1', 'Bob: 1', 'Cat: 1'], 'after', ['tickets']]);
});

test.each([false, true])(
  'a friend who had not heard of an expulsion removes the device once it does (lost one removed: %s)',
  async (removesLost) => {
    const { world, ann, bob, cat, restore } = await trip();
    await Promise.all([ann.stop(), bob.stop()]);
    await world.until(cat.trip.remove(ann.id));
    await cat.stop();
    await bob.start();
    const next = await restore();
    await next.open();
    if (removesLost) await world.until(next.node.me.remove(ann.id));
    await world.settle();
    await cat.start();
    await world.settle(120_000);
    await cat.say('after');
    expect([cat.people, next.texts]).toEqual([['Bob: 1', 'Cat: 1'], ['tickets']]);
  },
);

test('the restored device stays when another friend removes the lost one', async () => {
  const world = new Timed();
  const [cat, bob] = await world.group('Cat', 'Bob');
  const ann = await world.device('Ann');
  for (const friend of [bob, cat]) await ann.befriend(friend);
  const backup = await ann.node.me.backup();
  await ann.join(cat);
  await Promise.all([ann.stop(), cat.stop()]);
  const next = await world.device('Ann', { backup });
  await world.settle();
  await cat.start();
  await world.settle(120_000);
  await world.until(next.node.me.remove(ann.id));
  await world.settle();
  expect(bob.trip.people.filter(({ name }) => name === 'Ann').map(({ devices }) => devices)).toEqual([[next.id]]);
});

test("a restored device takes only groups in which one of the user's devices has signed", () => {
  const [own, friend] = [createIdentity(), createIdentity()];
  const group = { name: 'trip', creator: friend.id, secret: new Uint8Array(32), rules: 3, person: own.id };
  const by = (who: typeof own) => signed(who.id, (bytes) => who.sign(concat([contextOf(group), bytes])), {});
  const other = { ...group, secret: new Uint8Array(32).fill(1), proof: by(own) };
  const groups = [{ ...group, proof: by(own) }, { ...group, proof: by(friend) }, other, group, null];
  expect(provenGroupsIn({ groups, isComplete: true }, [own.id])).toEqual({ groups: [group], isComplete: true });
  for (const data of [null, 1, { groups: {} }]) expect(provenGroupsIn(data, [own.id])).toBeUndefined();
});
