/** Beside 0.12, whose invites make friends by default, a group's link makes this release's node no friend. */
import { describe, expect, test } from '@jest/globals';
import { done } from '../extensions/groups/roles/ranked.ts';
import { oldDevice, update } from '../extensions/groups/support/previous-release.ts';
import { Timed } from '../extensions/groups/support/timed.ts';

describe.each([false, true])('with anyMember: %s', (anyMember) => {
  test.each(['inviter', 'newcomer'])('0.12 is the %s', async (role) => {
    const world = new Timed();
    const [old, today] = [await oldDevice(world, 'Ann'), await world.device('Bob')];
    const [inviter, newcomer] = role === 'inviter' ? [old, today] : [today, old];
    await inviter.open();
    await newcomer.join(inviter, { anyMember });
    await newcomer.say('hello');
    expect([inviter.texts, today.node.pals.targets(), old.node.pals.mutuals()]).toEqual([['hello'], [], []]);
  });

  test('a link that 0.12 made admits after the update, and an earlier friendship stays', async () => {
    const world = new Timed();
    const [ann, bob] = [await oldDevice(world, 'Ann'), await oldDevice(world, 'Bob')];
    await ann.open();
    await bob.join(ann);
    const link = await world.until(ann.trip.invite({ anyMember }));
    await update(world, ann);
    const cat = await world.device('Cat');
    await done(world, cat.node.accept(link));
    expect(ann.people).toEqual(['Ann: 1', 'Bob: 1', 'Cat: 1']);
    expect([ann.node.pals.targets(), ann.node.pals.mutuals(), cat.node.pals.targets()]).toEqual([
      [bob.id],
      [bob.id],
      [],
    ]);
  });
});

test('0.12, which would wait for the friendship of such a link, is told to update, and the link stays good', async () => {
  const world = new Timed();
  const [ann, bob] = [await oldDevice(world, 'Ann'), await oldDevice(world, 'Bob')];
  const link = await world.until((await ann.open()).invite());
  await update(world, ann);
  await expect(world.until(bob.node.accept(link))).rejects.toThrow('Update hearsay');
  await update(world, bob);
  await done(world, bob.node.accept(link));
  expect([ann.people, ann.node.pals.targets(), bob.node.pals.targets()]).toEqual([['Ann: 1', 'Bob: 1'], [], []]);
});
