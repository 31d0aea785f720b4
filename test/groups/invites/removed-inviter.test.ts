/** Invites of a member who was removed while offline, and has yet to learn of it. */
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/groups/api/group-handle.ts';
import { done, stopAll } from '../roles/ranked.ts';
import { Timed } from '../support/timed.ts';

const refused = { code: 'HEARSAY_NOT_A_MEMBER', message: expect.stringMatching(/^The inviter is no longer/) };

async function removedInviter() {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(bob.trip.invite());
  await done(world, bob.trip.close());
  await done(world, ann.trip.remove(bob.id));
  return { world, ann, bob, link, dan: await world.device('Dan') };
}

test('an inviter whose group is closed catches up before it admits, and so learns of its removal', async () => {
  const { world, link, dan } = await removedInviter();
  await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(refused);
  expect(dan.node.groups).toEqual([]);
});

test('an inviter whose group is closed admits a newcomer although no other member is online', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const link = await world.until(bob.trip.invite());
  await done(world, bob.trip.close());
  await stopAll(ann);
  const dan = await world.device('Dan');
  expect((await world.until(dan.node.accept(link))).people).toHaveLength(3);
});

test('accept fails if the inviter learns of its removal right after the welcome, and another link works', async () => {
  const { world, ann, bob, link, dan } = await removedInviter();
  await stopAll(ann);
  const atBob = implementationOf(await bob.open()) as GroupHandle;
  const command = atBob.command.bind(atBob);
  const removal = (implementationOf(ann.trip) as GroupHandle).shell!.statements;
  atBob.command = async (...given) => {
    await command(...given);
    if (atBob.shell!.members.isIn(dan.id)) await command((core) => core.bring(removal, []));
  };
  await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(refused);
  await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(refused);
  await ann.start();
  await dan.join(ann);
  expect(dan.people).toEqual(['Ann: 1', 'Dan: 1']);
});
