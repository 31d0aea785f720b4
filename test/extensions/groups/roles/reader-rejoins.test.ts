/** A reader's device leaves the group and accepts an invite, while another device of that user stays in. */
import { describe, expect, test } from '@jest/globals';
import { Timed } from '../support/timed.ts';
import { done, rolesAt } from './ranked.ts';

const READER = { code: 'HEARSAY_REFUSED', value: 'reader' };

/** Ann's group, with a link from before Bob became a reader. Bob's first device has left, and his phone has stayed. */
async function withLeftDevice(anyMember: boolean) {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(ann.trip.invite({ anyMember, people: 3 }));
  const phone = await bob.link();
  await phone.open();
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  await done(world, bob.trip.leave());
  return { world, ann, bob, phone, link };
}

describe.each([false, true])('with anyMember: %s', (anyMember) => {
  test("an old or new link refuses a reader's device, and still admits other people", async () => {
    const { world, ann, bob, phone, link } = await withLeftDevice(anyMember);
    for (const one of [link, await world.until(ann.trip.invite({ anyMember }))])
      await expect(world.until(bob.node.accept(one))).rejects.toMatchObject(READER);
    await done(world, (await world.device('Cat')).node.accept(link));
    expect(rolesAt(ann)).toBe('Ann: owner, Bob: reader, Cat: member');
    await expect(world.until(phone.trip.send('no'))).rejects.toMatchObject(READER);
  });

  test('the refused link admits the device once its user is a member again', async () => {
    const { world, ann, bob, link } = await withLeftDevice(anyMember);
    await expect(world.until(bob.node.accept(link))).rejects.toMatchObject(READER);
    await done(world, ann.trip.setRole(bob.id, 'member'));
    bob.trip = await world.until(bob.node.accept(link));
    await bob.say('back');
    expect([ann.people, ann.texts]).toEqual([['Ann: 1', 'Bob: 2'], ['back']]);
  });
});

test('the device returns as a reader by a device link from the device that stayed', async () => {
  const { world, ann, bob, phone } = await withLeftDevice(false);
  bob.trip = await world.until(bob.node.accept(await world.until(phone.trip.invite({ device: true }))));
  await ann.say('hello');
  expect([rolesAt(ann), ann.people, bob.texts]).toEqual(['Ann: owner, Bob: reader', ['Ann: 1', 'Bob: 2'], ['hello']]);
  await expect(world.until(bob.trip.send('no'))).rejects.toMatchObject(READER);
});

test('a reader who has left with all devices returns as a member', async () => {
  const { world, ann, bob, phone, link } = await withLeftDevice(false);
  await done(world, phone.trip.leave());
  await done(world, bob.node.accept(link));
  expect(rolesAt(ann)).toBe('Ann: owner, Bob: member');
});
