/** Documents that the app does not have open, on whole nodes. */
import { expect, test } from '@jest/globals';
import * as Y from 'yjs';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import { HearsayProvider, openDoc, whenSaved } from '../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../../extensions/groups/support/timed.ts';

const handleOf = ({ trip }: Device) => implementationOf(trip) as GroupHandle;
const unsentAt = (device: Device): string[] => [...handleOf(device).shell.core.unconfirmedData.documents.all.keys()];

async function write(world: Timed, { trip }: Device, text: string, name = 'note'): Promise<void> {
  const doc = openDoc(trip, name);
  await world.until(doc.whenLoaded);
  doc.getText('t').insert(doc.getText('t').length, text);
  await world.until(whenSaved(doc));
}

/** The text at `whenSynced`. */
async function read(world: Timed, { trip }: Device, name = 'note'): Promise<string> {
  const doc = openDoc(trip, name);
  await world.until(doc.whenSynced);
  return doc.getText('t').toString();
}

async function restart(device: Device): Promise<void> {
  await device.stop();
  await device.start();
}

test.each(['note', 'a/b%2F', 'long'.repeat(50)])(
  'a newcomer gets the closed document %s by whenSynced',
  async (name) => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann');
    await write(world, ann, 'two eggs', name);
    await restart(ann);
    const bob = await (await world.device('Bob')).join(ann);
    expect(await read(world, bob, name)).toBe('two eggs');
  },
);

test('a closed document takes the changes of a member, and passes them on', async () => {
  const world = new Timed(3);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await cat.stop();
  await write(world, ann, 'eggs');
  await restart(ann);
  await read(world, bob);
  await write(world, bob, ', milk');
  await world.settle();
  await bob.stop();
  await cat.start();
  await world.settle();
  expect(await read(world, cat)).toBe('eggs, milk');
});

test('a keeper gets the offline changes of a closed document, which stay in the outbox until then', async () => {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const keeper = await world.device('Keeper', { storeForFriends: true });
  for (const friend of [ann, bob]) await friend.befriend(keeper);
  for (const device of [bob, keeper]) await device.stop();
  await write(world, ann, 'eggs');
  await restart(ann);
  await world.settle();
  expect(unsentAt(ann)).toEqual(['doc/note']);
  await keeper.start({ storeForFriends: true });
  await world.settle();
  expect([unsentAt(ann), ann.trip.keepers]).toMatchObject([[], [{ hasAll: true }]]);
  await ann.stop();
  await bob.start();
  const text = openDoc(bob.trip, 'note').getText('t');
  await world.settle();
  expect(text.toString()).toBe('eggs');
});

test('a closed document that members agree on stays on disk', async () => {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await write(world, ann, 'eggs');
  await read(world, bob);
  await world.settle();
  for (const device of [ann, bob]) await restart(device);
  await world.settle();
  expect([ann, bob].map((one) => [handleOf(one).companions.size, unsentAt(one)])).toEqual([
    [0, []],
    [0, []],
  ]);
});

test('a summary that is older than its document is not used', async () => {
  const world = new Timed(3);
  const [ann] = await world.group('Ann');
  await write(world, ann, 'eggs');
  const bob = await (await world.device('Bob')).join(ann);
  await read(world, bob);
  await bob.stop();
  await restart(ann);
  const outdated = handleOf(ann).shell.saved('summary/');
  await write(world, ann, ', milk');
  await restart(ann);
  await world.until(handleOf(ann).command((core) => core.save(outdated)));
  await restart(ann);
  await bob.start();
  await world.settle();
  expect(await read(world, bob)).toBe('eggs, milk');
});

test('the edits of a disconnected provider stay on the device until it ends', async () => {
  const world = new Timed(3);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const text = openDoc(bob.trip, 'note').getText('t');
  const provider = new HearsayProvider(ann.trip, new Y.Doc(), 'note');
  await world.until(provider.whenSynced);
  provider.disconnect();
  await world.settle(100);
  provider.doc.getText('t').insert(0, 'draft');
  await world.settle();
  expect(text.toString()).toBe('');
  provider.destroy();
  await world.settle();
  expect(text.toString()).toBe('draft');
});

test('a closed document keeps the deleted content of a Y.Doc without garbage collection', async () => {
  const world = new Timed(3);
  const [ann] = await world.group('Ann');
  const provider = new HearsayProvider(ann.trip, new Y.Doc({ gc: false }), 'note');
  await world.until(provider.whenSynced);
  provider.doc.getText('t').insert(0, 'eggs');
  const version = Y.snapshot(provider.doc);
  provider.doc.getText('t').delete(0, 4);
  await restart(ann);
  const bob = await (await world.device('Bob')).join(ann);
  const { doc, whenSynced } = new HearsayProvider(bob.trip, new Y.Doc({ gc: false }), 'note');
  await world.until(whenSynced);
  expect(Y.createDocFromSnapshot(doc, version).getText('t').toString()).toBe('eggs');
});
