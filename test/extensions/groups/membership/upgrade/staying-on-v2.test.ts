/** `upgrade()` beside real nodes of the releases that do not speak group protocol v3. */
import { expect, test } from '@jest/globals';
import { UPGRADE_TEXT } from '../../../../../src/extensions/groups/messages/upgrade-notice.ts';
import { startNode } from '../../../../../src/node/node.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { FIRST, SECOND, versionOf } from '../../../../support/version.ts';
import { done, rolesAt, startAll, stopAll } from '../../roles/ranked.ts';
import { Timed, type Device } from '../../support/timed.ts';

/** A device that runs that release until `update` restarts it. */
async function oldDevice(world: Timed, name: string, commit: string): Promise<[Device, update: () => Promise<void>]> {
  let start = (await versionOf(commit, 'node/node')).startNode;
  const device = await world.device(name, {}, ({ keep = false, ...options }, ...rest) =>
    // Release 8aa7245 has no keepers, and refuses the option.
    start(start === startNode || commit !== FIRST ? { ...options, keep } : options, ...rest),
  );
  const update = async (): Promise<void> => {
    await device.stop();
    start = startNode;
    await startAll(world, device);
  };
  return [device, update];
}

test('release 9ff840f is told to update, gets nothing newer, and follows with all that it did meanwhile', async () => {
  const world = new Timed(2);
  const [ann, cat] = await world.group('Ann', 'Cat');
  const [bob, update] = await oldDevice(world, 'Bob', SECOND);
  await bob.join(ann);
  const [mal] = await oldDevice(world, 'Mal', SECOND);
  await mal.join(bob);
  const list = openDoc(ann.trip).getArray('list');
  const oldList = (await versionOf(SECOND, 'yjs')).openDoc(bob.trip).getArray('list');
  await done(world, ann.trip.upgrade());
  list.push(['milk']);
  oldList.push(['tea']);
  await ann.say('v3');
  await bob.say('v2');
  await done(world, bob.trip.remove(mal.id));
  const [dan] = await oldDevice(world, 'Dan', SECOND);
  await dan.join(bob);
  expect([bob.texts, oldList.toJSON(), list.toJSON()]).toEqual([[UPGRADE_TEXT, 'v2'], ['tea'], ['milk']]);
  await cat.say('Cat');
  expect([ann.texts.sort(), rolesAt(cat)]).toEqual([
    ['Cat', 'v2', 'v3'],
    'Ann: owner, Bob: member, Cat: member, Dan: member',
  ]);
  await stopAll(ann, cat);
  await bob.say('alone');
  await update();
  openDoc(bob.trip);
  await startAll(world, ann, cat);
  const again = openDoc(ann.trip).getArray('list');
  await world.settle();
  expect([bob.texts.sort(), again.toJSON().sort()]).toEqual([
    ['Cat', 'alone', 'v2', 'v3'],
    ['milk', 'tea'],
  ]);
  expect(cat.texts).toEqual(bob.texts);
});

test('a node that stays on v2 gains nothing by that once v3 has restricted or removed it', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann');
  const [mal] = await oldDevice(world, 'Mal', SECOND);
  await mal.join(ann);
  const [bob, cat] = [await (await world.device('Bob')).join(mal), await (await world.device('Cat')).join(mal)];
  for (const one of [bob, cat]) await one.befriend(ann);
  await done(world, ann.trip.upgrade());
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  await done(world, ann.trip.setRole(mal.id, 'reader'));
  await mal.say('as a reader');
  await done(world, mal.trip.remove(bob.id));
  await (await oldDevice(world, 'Puppet', SECOND))[0].join(mal);
  expect([rolesAt(ann), ann.texts]).toEqual(['Ann: owner, Bob: admin, Cat: member, Mal: reader', []]);
  await done(world, bob.trip.remove(mal.id));
  await mal.say('removed');
  await done(world, mal.trip.remove(cat.id));
  await bob.say('secret');
  for (const one of [ann, bob, cat])
    expect([rolesAt(one), one.texts]).toEqual(['Ann: owner, Bob: admin, Cat: member', ['secret']]);
  expect(mal.texts).not.toContain('secret');
});

test('a group of v1 goes to v3 in one call, and both releases are told to update and follow', async () => {
  const world = new Timed();
  const [ann, updateAnn] = await oldDevice(world, 'Ann', FIRST);
  await ann.open();
  const [[bob, updateBob], [cat, updateCat], [mal]] = [
    await oldDevice(world, 'Bob', FIRST),
    await oldDevice(world, 'Cat', SECOND),
    await oldDevice(world, 'Mal', FIRST),
  ];
  for (const one of [bob, cat, mal]) await one.join(ann);
  await mal.say('v1');
  await done(world, ann.trip.remove(mal.id));
  await updateAnn();
  expect(ann.trip.protocolVersion).toBe(1);
  await done(world, ann.trip.upgrade());
  await ann.say('v3');
  await stopAll(ann);
  await startAll(world, ann);
  await bob.say('Bob');
  await cat.say('Cat');
  expect([bob.texts, cat.texts.filter((text) => text !== 'Bob')]).toEqual([
    ['v1', UPGRADE_TEXT, 'Bob'],
    ['v1', UPGRADE_TEXT, 'Cat'],
  ]);
  expect(ann.texts).toEqual(['v1', 'v3', 'Bob', 'Cat']);
  await updateBob();
  await updateCat();
  const dan = await (await world.device('Dan')).join(bob);
  for (const one of [ann, bob, cat, dan])
    expect([one.texts, rolesAt(one)]).toEqual([ann.texts, 'Ann: owner, Bob: member, Cat: member, Dan: member']);
  expect(mal.texts).toEqual(['v1']);
});

test.each([FIRST, SECOND])('members are warned once of a device that stays online with release %s', async (commit) => {
  const world = new Timed();
  const [bob] = await oldDevice(world, 'Bob', commit);
  await bob.open();
  const ann = await (await world.device('Ann')).join(bob);
  const [cat, dan] = [await (await world.device('Cat')).join(ann), await (await world.device('Dan')).join(ann)];
  await stopAll(dan);
  await done(world, ann.trip.upgrade());
  for (const text of ['one', 'two', 'three', 'four']) await cat.say(text);
  await startAll(world, dan);
  await cat.say('five');
  expect(ann.events).toEqual([
    { name: 'not-upgraded', person: bob.id, reason: expect.stringContaining('must remove no person or device') },
  ]);
});

test('a removal by release 9ff840f holds, and members are told that it revokes what its target did under v3', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann');
  const [bob] = await oldDevice(world, 'Bob', SECOND);
  await bob.join(ann);
  const cat = await (await world.device('Cat')).join(bob);
  await cat.befriend(ann);
  await cat.say('v2');
  await done(world, ann.trip.upgrade());
  const dan = await (await world.device('Dan')).join(cat);
  await cat.say('v3');
  await done(world, bob.trip.remove(cat.id));
  await ann.say('secret');
  expect([rolesAt(ann), ann.texts]).toEqual(['Ann: owner, Bob: member', ['v2', 'secret']]);
  expect(ann.events.flatMap(({ name, person }) => (name === 'revoked' ? [person] : []))).toEqual([cat.id, dan.id]);
  for (const one of [cat, dan]) expect(one.texts).not.toContain('secret');
});
