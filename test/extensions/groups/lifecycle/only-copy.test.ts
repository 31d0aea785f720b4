/** Leaving deletes no data that nobody else has. */
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { addAt, itemsAt } from '../support/list-app.ts';
import { Timed, type Device } from '../support/timed.ts';

const DAY_MS = 24 * 3_600_000;

/** Restarts the device, which empties its journal. */
async function isOnDisk(device: Device, text: string): Promise<boolean> {
  await device.stop();
  const values = await device.store.values<Buffer, Buffer>({ valueEncoding: 'buffer' }).all();
  await device.start();
  return values.some((value) => value.includes(text));
}

test.each([false, true])('removing yourself hides a group that no other device has (backup: %s)', async (hasBackup) => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  await addAt(world, ann, 'a year of work');
  if (hasBackup) await ann.node.me.backup();
  const link = await world.until(ann.trip.invite());
  await world.until(ann.trip.remove(ann.id));
  await ann.stop();
  await ann.start();
  await world.settle();
  expect([ann.node.groups, ann.node.me.hidden]).toEqual([[], ['trip']]);
  await expect(world.until((await world.device('Bob')).node.accept(link))).rejects.toThrow();

  await ann.open();
  expect([await itemsAt(world, ann), ann.node.groups, ann.node.me.hidden]).toEqual([
    [['a year of work']],
    ['trip'],
    [],
  ]);
});

test('removing yourself leaves a group that has another member', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await world.until(bob.trip.remove(bob.id));
  await world.settle();
  expect([ann.people, bob.node.groups, bob.node.me.hidden]).toEqual([['Ann: 1'], [], []]);
});

test('a member gets a long log of a leaver, which then deletes it', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.stop();
  await addAt(world, bob, ...Array.from({ length: 40 }, (_, i) => `card ${i}`.padEnd(300_000, 'x')));
  await world.until(bob.trip.leave());
  await ann.start();
  expect((await itemsAt(world, ann))[0]).toHaveLength(40);
  await world.settle(120_000);
  expect(await isOnDisk(bob, 'card 39')).toBe(false);
});

/** Bob leaves with an entry of an app that Ann has no room for, though she takes his goodbye. */
async function leftUnconfirmed() {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.stop();
  await addAt(world, bob, 'last card');
  await world.until(bob.trip.leave());
  await bob.stop();
  await ann.start();
  const { shell } = implementationOf(ann.trip) as GroupHandle;
  await world.until(shell.command((core) => core.setRetention({ messages: 0, bytes: 0, isFull: true })));
  await bob.start();
  await world.settle(120_000);
  expect([ann.people, await isOnDisk(bob, 'last card')]).toEqual([['Ann: 1'], true]);
  return { world, ann, bob };
}

test('a leaver keeps its log until a member has room for it', async () => {
  const { world, ann, bob } = await leftUnconfirmed();
  for (const device of [ann, bob]) await device.stop();
  for (const device of [ann, bob]) await device.start();
  expect(await itemsAt(world, ann)).toEqual([['last card']]);
  await world.settle(120_000);
  expect(await isOnDisk(bob, 'last card')).toBe(false);
});

test('a leaver deletes an unconfirmed log after 30 days and the lag of deletion', async () => {
  const { world, bob } = await leftUnconfirmed();
  world.time.jump(31 * DAY_MS);
  await world.settle(120_000);
  expect(await isOnDisk(bob, 'last card')).toBe(true);
  world.time.jump(DAY_MS);
  await world.settle(120_000);
  expect(await isOnDisk(bob, 'last card')).toBe(false);
});
