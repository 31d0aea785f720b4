/** A person who returns to a group brings back the devices that went out with them, and no lost one. */
import { describe, expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { FORGET_BATCH } from '../../../../src/extensions/groups/membership/v3/garbage-collection.ts';
import { createIdentity } from '../../../../src/transport/identity.ts';
import { done } from '../roles/ranked.ts';
import { Timed, type Device } from '../support/timed.ts';
import '../../../support/cheap-scrypt.ts';

/** Joins without befriending the inviter, who would otherwise pass on the news of a lost device. */
async function joinAsGuest(world: Timed, guest: Device, inviter: Device): Promise<void> {
  const link = await world.until(inviter.trip.invite());
  guest.trip = await world.until(guest.node.accept(link, { as: 'trip' }));
  await world.settle();
}

/** Ann's group, with a guest who has a laptop and a phone. */
async function withGuest(protocol: 2 | 3): Promise<{ world: Timed; ann: Device; laptop: Device; phone: Device }> {
  const world = new Timed(protocol);
  const [ann] = await world.group('Ann');
  const laptop = await world.device('Cat');
  await joinAsGuest(world, laptop, ann);
  return { world, ann, laptop, phone: await laptop.link() };
}

/** Admits and removes enough people for a garbage collection of the membership log. */
async function collectGarbage(world: Timed, owner: Device): Promise<void> {
  const handle = implementationOf(owner.trip) as GroupHandle;
  const ids = Array.from({ length: FORGET_BATCH }, () => createIdentity().id);
  await world.until(handle.command((core) => ids.forEach((id) => core.membership.admit(id, false, 'Guest'))));
  await world.until(handle.command((core) => core.membership.remove(ids)));
  await world.settle();
  expect(handle.shell.members.members.has(ids[0]!)).toBe(false);
}

describe('a lost device stays out when its person returns with a backup from before the loss', () => {
  test.each([
    [3, 'a removal'],
    [3, 'leaving'],
    [3, 'a garbage collection'],
    [2, 'a removal'],
    [2, 'leaving'],
    [2, 'an upgrade'],
  ] as const)('in a v%i group, after %s', async (protocol, event) => {
    const { world, ann, laptop, phone } = await withGuest(protocol);
    const backup = await phone.node.me.backup();
    await laptop.stop();
    expect(await world.until(phone.node.me.remove(laptop.id))).toEqual([]);
    await world.settle();
    await world.until<unknown>(event === 'leaving' ? phone.trip.leave() : ann.trip.remove(laptop.id));
    await phone.stop();
    if (event === 'an upgrade') await world.until(ann.trip.upgrade());
    if (event === 'a garbage collection') await collectGarbage(world, ann);
    await ann.say('secret');
    const restored = await world.device('Cat', { backup });
    await world.settle();
    await joinAsGuest(world, restored, ann);
    await laptop.start();
    await world.settle();
    expect([restored.texts.includes('secret'), laptop.texts]).toEqual([true, []]);
    expect(ann.trip.people.flatMap(({ devices }) => devices)).not.toContain(laptop.id);
  });
});

test.each([
  [3, 'a v3 group'],
  [2, 'a v2 group'],
  [2, 'an upgraded group'],
] as const)(
  'a lost device that a friend removed under v%i stays out when its person returns to %s',
  async (protocol, to) => {
    const world = new Timed(protocol);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const laptop = await world.device('Cat');
    const phone = await laptop.link();
    const backup = await laptop.node.me.backup();
    await phone.join(ann);
    await done(world, (await laptop.open()).leave());
    await phone.stop();
    await done(world, laptop.node.me.remove(phone.id));
    expect(bob.people).toEqual(['Ann: 1', 'Bob: 1']);
    await laptop.stop();
    if (to === 'an upgraded group') await done(world, bob.trip.upgrade());
    const restored = await world.device('Cat', { backup });
    await joinAsGuest(world, restored, bob);
    const devices = bob.trip.people.flatMap((person) => person.devices);
    expect([devices.includes(restored.id), devices.includes(phone.id)]).toEqual([true, false]);
  },
);

describe.each([2, 3] as const)('in a v%i group', (protocol) => {
  test.each(['an old copy of a directory', 'a device that the copy has linked'])(
    'a lost device stays out when its person returns with %s',
    async (returning) => {
      const { world, ann, laptop, phone } = await withGuest(protocol);
      await phone.stop();
      const copy = await phone.copyOfStore();
      await laptop.stop();
      await phone.start();
      await world.until(phone.node.me.remove(laptop.id));
      await world.settle();
      await world.until(ann.trip.remove(laptop.id));
      await phone.stop();
      phone.store = copy;
      await phone.start();
      await world.settle();
      await joinAsGuest(world, returning === 'an old copy of a directory' ? phone : await phone.link(), ann);
      await laptop.start();
      await ann.say('secret');
      expect([phone.texts, laptop.texts]).toEqual([['secret'], []]);
    },
  );

  test('a device that was removed and linked again returns with its person', async () => {
    const { world, ann, laptop, phone } = await withGuest(protocol);
    await world.until(laptop.trip.remove(phone.id));
    await world.settle();
    await phone.stop();
    await phone.start({ link: await laptop.newLink() });
    await world.settle();
    expect(ann.people).toEqual(['Ann: 1', 'Cat: 2']);
    await world.until(ann.trip.remove(laptop.id));
    await world.settle();
    await joinAsGuest(world, laptop, ann);
    expect(ann.people).toEqual(['Ann: 1', 'Cat: 2']);
  });

  test.each(['a removal', 'leaving'])(
    'after %s, a new invite brings back all devices but a lost one',
    async (event) => {
      const { world, ann, laptop, phone } = await withGuest(protocol);
      const tablet = await phone.link();
      await tablet.stop();
      await world.until(phone.node.me.remove(tablet.id));
      await world.settle();
      await world.until<unknown>(
        event === 'leaving' ? phone.trip.leave({ everywhere: true }) : ann.trip.remove(laptop.id),
      );
      await world.settle();
      await joinAsGuest(world, phone, ann);
      await world.settle();
      expect(ann.people).toEqual(['Ann: 1', 'Cat: 2']);
    },
  );
});
