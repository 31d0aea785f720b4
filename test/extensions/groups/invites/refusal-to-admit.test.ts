/** The slot of an invite, the friendship and `placesLeft` follow from the group's decision. */
import { expect, test } from '@jest/globals';
import { done } from '../roles/ranked.ts';
import { Timed, type Device } from '../support/timed.ts';

async function expectRefused(
  world: Timed,
  device: Device,
  inviter: Device,
  link: string,
  error: object,
): Promise<void> {
  await expect(world.until(device.node.accept(link))).rejects.toMatchObject({ ...error });
  await world.settle();
  expect(inviter.node.pals.targets()).not.toContain(device.id);
  expect(device.node.pals.targets()).not.toContain(inviter.id);
}

test.each(['open', 'closed'])('a stranger whom the %s group refuses gets no slot and no friend', async (state) => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(bob.trip.invite());
  if (state === 'closed') await done(world, bob.trip.close());
  await done(world, ann.trip.setInviters('admins'));
  const eve = await world.device('Eve');
  await expectRefused(world, eve, bob, link, { code: 'HEARSAY_REFUSED', value: 'may-not-invite' });
  await expect(world.until(eve.node.pals.redeem(link))).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  await done(world, ann.trip.setInviters('members'));
  expect(bob.trip.placesLeft(link)).toBe(1);
});

test('a link to a group that the inviter has left makes no friend', async () => {
  const world = new Timed();
  const [, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(bob.trip.invite());
  await done(world, bob.trip.leave());
  await expectRefused(world, await world.device('Eve'), bob, link, { code: 'HEARSAY_NOT_A_MEMBER' });
});

test('a member takes no slot of a link', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(ann.trip.invite());
  await world.until(bob.node.accept(link));
  expect(ann.trip.placesLeft(link)).toBe(1);
  await done(world, (await world.device('Cat')).node.accept(link));
  expect([ann.people.length, ann.trip.placesLeft(link)]).toEqual([3, 0]);
});

test('a device that returns before its goodbye has arrived takes a slot', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(ann.trip.invite());
  await done(world, ann.trip.close());
  await world.until(bob.trip.leave());
  await done(world, bob.node.accept(link));
  await ann.open();
  expect([ann.people, ann.trip.placesLeft(link)]).toEqual([['Ann: 1', 'Bob: 1'], 0]);
});

test('a removed person is refused on each device, and leaves the link to others', async () => {
  const world = new Timed();
  const [ann, bob, mal] = await world.group('Ann', 'Bob', 'Mal');
  const link = await world.until(bob.trip.invite());
  await done(world, ann.trip.remove(mal.id));
  for (const device of [mal, await mal.link()])
    await expectRefused(world, device, bob, link, { code: 'HEARSAY_INVITE_USED' });
  await done(world, (await world.device('Cat')).node.accept(link));
  expect(bob.people).toEqual(['Ann: 1', 'Bob: 1', 'Cat: 1']);
});

test("a link that another member's removal has ended shows no slot, also once that person is back", async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(bob.trip.invite({ people: 3 }));
  const mal = await world.device('Mal');
  await done(world, mal.node.accept(link));
  await done(world, ann.trip.remove(mal.id));
  expect(bob.trip.placesLeft(link)).toBe(0);
  await mal.join(ann);
  expect(bob.trip.placesLeft(link)).toBe(0);
  await expectRefused(world, await world.device('Eve'), bob, link, { code: 'HEARSAY_INVITE_USED' });
});
