/** A call that undoes whatever its device has not seen first catches up, also right after the group has opened. */
import { expect, test } from '@jest/globals';
import { done, keeperOf, stopAll } from '../roles/ranked.ts';
import { Timed, type Device } from '../support/timed.ts';
import '../../../support/cheap-scrypt.ts';

const ANY = { anyMember: true, people: 2 } as const;

async function accept(world: Timed, name: string, link: string): Promise<Device> {
  const device = await world.device(name);
  device.trip = await world.until(device.node.accept(link, { as: 'trip' }));
  return device;
}

test.each<[string, (ann: Device, link: string) => Promise<void>]>([
  ['uninvite(link)', (ann, link) => ann.trip.uninvite(link)],
  ['uninvite()', (ann) => ann.trip.uninvite()],
  ['leave()', (ann) => ann.trip.leave()],
])('%s right after a start keeps a newcomer whom a member admitted meanwhile', async (_, call) => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(ann.trip.invite(ANY));
  await ann.stop();
  await (await accept(world, 'Cat', link)).say('hello');
  await ann.start();
  await done(world, call(ann, link));
  expect(bob.people).toContain('Cat: 1');
  expect(bob.texts).toEqual(['hello']);
});

test('uninvite() right after a restore ends a link that is newer than the backup', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann', 'Bob');
  const backup = await ann.node.me.backup();
  const link = await world.until(ann.trip.invite(ANY));
  await ann.stop();
  const restored = await world.device('Ann', { backup });
  await done(world, restored.trip.uninvite());
  await expect(accept(world, 'Cat', link)).rejects.toThrow('taken back');
});

test.each<[string, (phone: Device, laptop: Device) => Promise<unknown>]>([
  ['leave({ everywhere: true })', (phone) => phone.trip.leave({ everywhere: true })],
  ['remove', (phone, laptop) => phone.trip.remove(laptop.id)],
  ['me.remove', (phone, laptop) => phone.node.me.remove(laptop.id)],
])('%s on a device that missed an upgrade keeps the messages since then', async (_, call) => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const phone = await bob.link();
  await phone.stop();
  await done(world, ann.trip.upgrade());
  await bob.say('after the upgrade');
  await bob.stop();
  await phone.start();
  await done(world, call(phone, bob));
  expect(ann.trip.people.flatMap(({ devices }) => devices)).not.toContain(bob.id);
  expect(ann.texts).toEqual(['after the upgrade']);
});

test.each(['a member', 'a keeper'])('remove right after a start keeps the messages that %s has', async (source) => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  if (source === 'a keeper') await keeperOf(world, ann, bob, cat);
  await ann.stop();
  await cat.say('last words');
  await stopAll(cat, ...(source === 'a keeper' ? [bob] : []));
  await ann.start();
  await done(world, ann.trip.remove(cat.id));
  expect([ann.people, ann.texts]).toEqual([['Ann: 1', 'Bob: 1'], ['last words']]);
});

test('me.remove right after a start keeps the messages that a member has', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  await laptop.stop();
  await phone.say('last words');
  await phone.stop();
  await laptop.start();
  await done(world, laptop.node.me.remove(phone.id));
  expect([bob.people, bob.texts]).toEqual([['Ann: 1', 'Bob: 1'], ['last words']]);
});

test('me.revoke right after a start keeps the messages of a device that was restored meanwhile', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const backup = await laptop.node.me.backup();
  await laptop.stop();
  const restored = await world.device('Ann', { backup });
  await restored.say('hello');
  await restored.stop();
  await laptop.start();
  await done(world, laptop.node.me.revoke(laptop.node.me.backups[0]!.id));
  expect([bob.people, bob.texts]).toEqual([['Ann: 1', 'Bob: 1'], ['hello']]);
});

test('a friend who opens a group to remove a lost device keeps the messages that a member has', async () => {
  const world = new Timed();
  const [bob, laptop, cat] = await world.group('Bob', 'Ann', 'Cat');
  await laptop.meet(bob);
  const phone = await laptop.link();
  await done(world, laptop.trip.leave());
  await done(world, bob.trip.close());
  await phone.say('last words');
  await phone.stop();
  await done(world, laptop.node.me.remove(phone.id));
  expect([cat.people, cat.texts]).toEqual([['Bob: 1', 'Cat: 1'], ['last words']]);
});

test('an inviter who was removed while offline admits nobody right after a start', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(bob.trip.invite());
  await bob.stop();
  await done(world, ann.trip.remove(bob.id));
  await bob.start();
  const cat = await world.device('Cat');
  await expect(world.until(cat.node.accept(link))).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  expect(cat.node.groups).toEqual([]);
});

test.each<[string, (ann: Device, bob: Device) => Promise<void>]>([
  ['setRole', (ann, bob) => ann.trip.setRole(bob.id, 'reader')],
  ['setInviters', (ann) => ann.trip.setInviters('admins')],
])('%s right after a start keeps a newcomer whom a member admitted meanwhile', async (_, call) => {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.stop();
  await (await world.device('Cat')).join(bob);
  await ann.start();
  await done(world, call(ann, bob));
  expect(bob.people).toContain('Cat: 1');
});

test('a group of one does not wait for members', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  await ann.trip.invite(ANY);
  await ann.trip.uninvite();
  await expect(ann.trip.leave()).resolves.toBeUndefined();
});
