/** Removing a user whose devices were admitted as separate people, before and after the group has merged them. */
import { describe, expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { bodyFor } from '../../../../src/extensions/groups/membership/v3/statement-codec.ts';
import { CREATION } from '../../../../src/extensions/groups/membership/statement-types.ts';
import { done } from '../roles/ranked.ts';
import { Timed, type Device } from '../support/timed.ts';

/** Ann's group with Bob, whose phone has left it. */
async function withoutPhone() {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const phone = await bob.link();
  await phone.open();
  await done(world, phone.trip.leave());
  return { world, ann, bob, phone };
}

/** Accepts an invite, and lets no further time pass. */
async function accept(world: Timed, device: Device, inviter: Device, anyMember: boolean): Promise<void> {
  const link = await world.until(inviter.trip.invite({ anyMember }));
  device.trip = await world.until(device.node.accept(link));
}

describe.each([false, true])('with anyMember: %s', (anyMember) => {
  test('a removal ends a device of the person that has just rejoined', async () => {
    const { world, ann, bob, phone } = await withoutPhone();
    await accept(world, phone, ann, anyMember);
    await world.until(ann.trip.remove(bob.id));
    await ann.say('secret');
    expect([ann.people, bob.texts, phone.texts]).toEqual([['Ann: 1'], [], []]);
  });

  test('a removal ends a rejoined device that no device of the person has been online to claim', async () => {
    const { world, ann, bob, phone } = await withoutPhone();
    await bob.stop();
    await accept(world, phone, ann, anyMember);
    await phone.stop();
    await world.until(ann.trip.remove(bob.id));
    await phone.start();
    await ann.say('secret');
    expect([ann.people, phone.texts]).toEqual([['Ann: 1'], []]);
  });
});

test('the id under which people listed a device removes its person after the merge', async () => {
  const { world, ann, bob, phone } = await withoutPhone();
  await accept(world, phone, ann, false);
  await world.settle();
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 2']);
  const merged = [bob.id, phone.id].find((id) => !ann.trip.people.some((one) => one.id === id))!;
  await done(world, ann.trip.remove(merged));
  expect(ann.people).toEqual(['Ann: 1']);
});

test('removing a person whose device has rejoined and been claimed raises no removal-undone', async () => {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const phone = await bob.link();
  await phone.open();
  await done(world, bob.trip.leave());
  await phone.stop();
  await accept(world, bob, ann, true);
  // A removal ends the grant with the highest role first, and so ends the phone's claim only with its second statement.
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  await phone.start();
  await world.settle();
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 2']);
  await done(world, ann.trip.remove(bob.id));
  expect([ann.people, ann.eventNames]).toEqual([['Ann: 1'], []]);
});

test('a false alias neither removes the person that it names, nor blocks their removal', async () => {
  const world = new Timed(3);
  const [ann, bob, mal] = await world.group('Ann', 'Bob', 'Mal');
  const cat = await (await world.device('Cat')).join(bob);
  const atMal = implementationOf(mal.trip) as GroupHandle;
  const grantOf = ({ id }: Device): string => atMal.shell.members.grants.find(({ device }) => device === id)!.id;
  const aliases = [bob, cat, mal].map(grantOf);
  const profile = { type: 'profile', place: grantOf(mal), count: 99, name: 'Mal', reign: CREATION, aliases } as const;
  await world.until(
    atMal.command(({ membership }) => membership.publish([bodyFor({ ...profile, key: new Uint8Array(32) })])),
  );
  await world.settle(500);
  await mal.stop();
  expect((implementationOf(bob.trip) as GroupHandle).shell.members.aliasesOf!(mal.id)).toEqual(aliases);

  await done(world, bob.trip.remove(cat.id));
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 1', 'Mal: 1']);
  await done(world, ann.trip.remove(mal.id));
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 1']);
});
