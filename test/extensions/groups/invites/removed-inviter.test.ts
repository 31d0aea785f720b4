/** Invites of a member who was removed: before the member learns of that, and after a readmission. */
import { describe, expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { done, rankedGroup, startAll, stopAll } from '../roles/ranked.ts';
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
  const removal = (implementationOf(ann.trip) as GroupHandle).shell.statements;
  atBob.command = async (...given) => {
    await command(...given);
    if (atBob.shell.members.isIn(dan.id)) await command((core) => core.bring(removal, []));
  };
  await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(refused);
  await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(refused);
  await ann.start();
  await dan.join(ann);
  expect(dan.people).toEqual(['Ann: 1', 'Dan: 1']);
});

const ended = { code: 'HEARSAY_BAD_INVITE' };

describe.each([2, 3] as const)('in v%i,', (groupProtocol) => {
  test('links from before a removal stay invalid after a readmission and a restart, and new ones work', async () => {
    const world = new Timed(groupProtocol);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const links = await world.until(Promise.all([bob.trip.invite({ people: 3 }), bob.trip.invite({ device: true })]));
    await done(world, ann.trip.remove(bob.id));
    await bob.join(ann);
    await bob.stop();
    await bob.start();
    expect(links.map((link) => bob.trip.placesLeft(link))).toEqual([0, 0]);
    const dan = await world.device('Dan');
    for (const link of links) await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(ended);
    expect([dan.node.groups, ann.people]).toEqual([[], ['Ann: 1', 'Bob: 1']]);
    await dan.join(bob);
    expect(ann.people).toEqual(['Ann: 1', 'Bob: 1', 'Dan: 1']);
  });

  test('a removal ends the links of a device that was offline until after its readmission', async () => {
    const world = new Timed(groupProtocol);
    const [ann, laptop] = await world.group('Ann', 'Bob');
    const phone = await laptop.link();
    const link = await world.until(phone.trip.invite());
    await phone.stop();
    await done(world, ann.trip.remove(laptop.id));
    await laptop.join(ann);
    await phone.start();
    await world.settle();
    expect(ann.people).toEqual(['Ann: 1', 'Bob: 2']);
    const dan = await world.device('Dan');
    await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(ended);
  });
});

test('the links of a device end when its own user removes it from the group', async () => {
  const world = new Timed();
  const [, laptop] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  const link = await world.until(phone.trip.invite());
  await done(world, laptop.trip.remove(phone.id));
  await done(world, phone.node.accept(await world.until(laptop.trip.invite({ device: true }))));
  const dan = await world.device('Dan');
  await expect(world.until(dan.node.accept(link))).rejects.toMatchObject(ended);
});

test('the links of a readmitted device stay invalid if its removal is undone', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan, eve] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan', 'Eve');
  for (const one of [bob, dan, eve]) await cat.befriend(one);
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  const link = await world.until(cat.trip.invite());
  await stopAll(ann, eve);
  await done(world, bob.trip.remove(cat.id));
  await cat.join(dan);
  await stopAll(bob, cat, dan);
  await startAll(world, ann, eve);
  await done(world, ann.trip.remove(bob.id));
  await ann.stop();
  await startAll(world, cat, dan);
  expect(cat.people).toEqual(['Ann: 1', 'Cat: 1', 'Dan: 1', 'Eve: 1']);
  const fay = await world.device('Fay');
  await expect(world.until(fay.node.accept(link))).rejects.toMatchObject(ended);
});

test('an upgrade of the group ends no link', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const links = await world.until(Promise.all([ann.trip.invite(), bob.trip.invite()]));
  await done(world, ann.trip.upgrade());
  for (const link of links) await done(world, (await world.device('Dan')).node.accept(link));
  expect(ann.people).toHaveLength(4);
});
