/** `upgrade()` beside members who do not follow it, as a hostile one need not, and go on signing under v2. */
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../../src/extensions/groups/api/group-handle.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { done, rolesAt, startAll, stopAll } from '../../roles/ranked.ts';
import { Timed, type Device } from '../../support/timed.ts';
import type { Node } from '../../../../../src/full/node.ts';

/** A new member, who ignores an upgrade until its next start. */
async function stayingOnV2(world: Timed, name: string, inviter: Device): Promise<Device> {
  const device = await world.device(name);
  const link = await world.until(inviter.trip.invite());
  const { running } = (implementationOf(device.node) as Node)['part'].manager!;
  running.upgrade = async () => undefined;
  await done(world, device.node.accept(link));
  const { members } = (implementationOf(await device.open()) as GroupHandle).shell;
  Object.defineProperty(members, 'isUpgraded', { value: false });
  return device;
}

test('a member who stays on v2 gets nothing newer, and follows with all that it did meanwhile', async () => {
  const world = new Timed(2);
  const [ann, cat] = await world.group('Ann', 'Cat');
  const bob = await stayingOnV2(world, 'Bob', ann);
  const mal = await stayingOnV2(world, 'Mal', bob);
  const list = openDoc(ann.trip).getArray('list');
  const oldList = openDoc(bob.trip).getArray('list');
  await done(world, ann.trip.upgrade());
  list.push(['milk']);
  oldList.push(['tea']);
  await ann.say('v3');
  await bob.say('v2');
  await done(world, bob.trip.remove(mal.id));
  await stayingOnV2(world, 'Dan', bob);
  expect([bob.texts, oldList.toJSON(), list.toJSON()]).toEqual([['v2'], ['tea'], ['milk']]);
  await cat.say('Cat');
  expect([ann.texts.sort(), rolesAt(cat)]).toEqual([
    ['Cat', 'v2', 'v3'],
    'Ann: owner, Bob: member, Cat: member, Dan: member',
  ]);
  await stopAll(ann, cat);
  await bob.say('alone');
  await bob.stop();
  await startAll(world, bob);
  openDoc(bob.trip);
  await startAll(world, ann, cat);
  const again = openDoc(ann.trip).getArray('list');
  await world.settle();
  expect([bob.texts.sort(), again.toJSON().sort()]).toEqual([
    ['Cat', 'alone', 'v2', 'v3'],
    ['milk', 'tea'],
  ]);
  expect(cat.texts).toEqual(bob.texts);
  const before = [rolesAt(bob), bob.texts];
  await stopAll(...world.devices);
  await startAll(world, bob);
  expect([rolesAt(bob), bob.texts]).toEqual(before);
});

test('a node that stays on v2 gains nothing by that once v3 has restricted or removed it', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann');
  const mal = await stayingOnV2(world, 'Mal', ann);
  const [bob, cat] = [await (await world.device('Bob')).join(mal), await (await world.device('Cat')).join(mal)];
  for (const one of [bob, cat]) await one.befriend(ann);
  await done(world, ann.trip.upgrade());
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  await done(world, ann.trip.setRole(mal.id, 'reader', { force: true }));
  await mal.say('as a reader');
  await done(world, mal.trip.remove(bob.id, { force: true }));
  await stayingOnV2(world, 'Puppet', mal);
  expect([rolesAt(ann), ann.texts]).toEqual(['Ann: owner, Bob: admin, Cat: member, Mal: reader', []]);
  await done(world, bob.trip.remove(mal.id, { force: true }));
  await mal.say('removed');
  await done(world, mal.trip.remove(cat.id, { force: true }));
  await bob.say('secret');
  for (const one of [ann, bob, cat])
    expect([rolesAt(one), one.texts]).toEqual(['Ann: owner, Bob: admin, Cat: member', ['secret']]);
  expect(mal.texts).not.toContain('secret');
});

test('a removal under v2 holds, keeps what its target wrote under v3, and is known to revoke its admissions', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann');
  const bob = await stayingOnV2(world, 'Bob', ann);
  const cat = await (await world.device('Cat')).join(bob);
  await cat.befriend(ann);
  await cat.say('v2');
  await done(world, ann.trip.upgrade());
  const dan = await (await world.device('Dan')).join(cat);
  await cat.say('v3');
  await done(world, bob.trip.remove(cat.id, { force: true }));
  await ann.say('secret');
  expect([rolesAt(ann), ann.texts]).toEqual(['Ann: owner, Bob: member', ['v2', 'v3', 'secret']]);
  expect(ann.events.flatMap(({ name, person }) => (name === 'revoked' ? [person] : []))).toEqual([dan.id]);
  for (const one of [cat, dan]) expect(one.texts).not.toContain('secret');
});
