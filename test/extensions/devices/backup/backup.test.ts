/** A backup makes a new device of the same person. */
import { expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { createIdentity, createNode } from '../../../../src/index.ts';
import { newDir } from '../../../tools/cli/processes.ts';
import { Friends, history, linesOf, people } from '../../groups/support/friends.ts';
import { befriend, newRemains } from '../../../support/nodes.ts';
import '../../../support/cheap-scrypt.ts';
import { until } from '../../../support/until.ts';

const count = (lines: number) => (all: readonly string[]) => all.length === lines;

test.each(['bytes', 'an ArrayBuffer'])('createNode copies a backup that comes as %s', async (form) => {
  const [[ann]] = await new Friends().group('Ann');
  const { data, words } = await ann.me.backup();
  const bytes = new Uint8Array(data);
  const backup = { data: (form === 'bytes' ? bytes : bytes.buffer) as Uint8Array, words };
  const starting = createNode({ dir: newDir(), transports: [], backup });
  bytes.fill(0);
  await using next = await starting;
  expect(next.name).toBe('Ann');
});

test('a node restores more friends than its `limits.maxPals`', async () => {
  const [[ann]] = await new Friends().group('Ann');
  const pals = Array.from({ length: 5 }, () => createIdentity().id).sort();
  for (const pal of pals) await ann.pals.meet(pal);
  const backup = await ann.me.backup();
  await using next = await createNode({ dir: newDir(), transports: [], backup, limits: { maxPals: 2 } });
  expect(next.pals.targets().toSorted()).toEqual(pals);
});

test('a new device has everything with nobody online, and then nothing is lost or repeated', async () => {
  const friends = new Friends();
  const [[ann, trip], [bobNode, bob]] = await friends.group('Ann', 'Bob');
  await trip.send('before');
  await ann.pals.meet(bobNode.id, ['work']);
  expect(ann.me.backedUpMs).toBeUndefined();
  const backup = await ann.me.backup();
  expect(ann.me.backedUpMs).toBeGreaterThan(0);
  await trip.send('after');
  await history(bob, count(2));
  await ann.close();
  await bobNode.close();

  const next = await friends.network.node('next', { backup });
  const again = await next.group<string>('trip');
  expect([next.name, next.id === ann.id, next.me.backedUpMs]).toEqual(['Ann', false, undefined]);
  expect(next.pals.targets('work')).toEqual([bobNode.id]);
  expect(linesOf(again)).toEqual(['Ann: before']);
  await again.send('alone');
  expect(again.history.map(({ from }) => from.me)).toEqual([true, true]);

  const atBob = await (await friends.again(bobNode, 'Bob')).group<string>('trip');
  for (const group of [again, atBob])
    expect((await history(group, count(3))).sort()).toEqual(['Ann: after', 'Ann: alone', 'Ann: before']);
  // Her new device and the old one. The spare key that let it in is no device.
  expect(await people(atBob, (all) => all.some(({ devices }) => devices.length === 2))).toEqual(['Ann', 'Bob']);
});

test('a new device finds the one that made the backup, also without friends', async () => {
  const friends = new Friends();
  const [[ann, notes]] = await friends.group('Ann');
  const next = await friends.network.node('next', { backup: await ann.me.backup() });
  await notes.send('since the backup');
  expect(await history(await next.group('trip'), count(1))).toEqual(['Ann: since the backup']);
});

test('one file makes two devices, and both are Ann', async () => {
  const friends = new Friends();
  const [[ann], [, bob]] = await friends.group('Ann', 'Bob');
  const backup = await ann.me.backup();
  await ann.close();
  for (const name of ['one', 'two'])
    await (await (await friends.network.node(name, { backup })).group<string>('trip')).send(name);
  expect((await history(bob, count(2))).sort()).toEqual(['Ann: one', 'Ann: two']);
  expect(bob.people).toHaveLength(2);
});

/** Ann's laptop and phone, and Bob, who is her friend. She has a backup that the laptop made. */
async function withPhone(friends: Friends) {
  const [[laptop, trip], [bobNode, bob]] = await friends.group('Ann', 'Bob');
  await befriend(laptop, bobNode);
  const phone = await friends.node('phone', { name: 'Ann', link: await laptop.me.link({ confirm: () => true }) });
  await people(bob, (all) => all.some(({ devices }) => devices.length === 2));
  await trip.send('before');
  return { laptop, phone, bobNode, bob, backup: await laptop.me.backup() };
}

test('a device from a backup is linked to the others, and friends accept it', async () => {
  const friends = new Friends();
  const { laptop, phone, bobNode, backup } = await withPhone(friends);
  await laptop.close();
  await (await phone.group<string>('later')).send('since the backup');
  const next = await friends.network.node('next', { backup });
  await until(() => phone.me.devices.length === 3 && next.groups.includes('later'));
  expect(await history(await next.group('later'), count(1))).toEqual(['Ann: since the backup']);
  expect(next.me.devices.map(({ id }) => id).sort()).toEqual([laptop.id, phone.id, next.id].sort());
  await until(() => bobNode.pals.mutuals().includes(next.id) && next.pals.mutuals().includes(bobNode.id));
  // The spare key is no device.
  expect(bobNode.pals.targets()).toEqual([laptop.id, phone.id, next.id].sort());
});

test('the backup of a lost laptop works after the phone has removed the laptop', async () => {
  const friends = new Friends();
  const { laptop, phone, bob, backup } = await withPhone(friends);
  // By then, the phone knows of the backup.
  const { id: cat } = createIdentity();
  await laptop.pals.meet(cat);
  await until(() => phone.pals.targets().includes(cat));
  expect(await phone.me.remove(laptop.id)).toEqual([]);
  await people(bob, (all) => all.some(({ devices }) => devices.length === 1));
  const next = await friends.network.node('next', { backup });
  const trip = await next.group<string>('trip');
  await people(bob, (all) => all.some(({ devices }) => devices.includes(next.id)));
  await trip.send('I am back');
  expect(await history(bob, count(2))).toEqual(['Ann: before', 'Ann: I am back']);
  await until(() => next.me.devices.length === 2 && phone.me.devices.length === 2);
  expect(next.me.devices.map(({ id }) => id)).toEqual([next.id, phone.id]);
});

test('that backup works, too, if the first link was made at the same moment', async () => {
  const friends = new Friends();
  const [[laptop], [, bob]] = await friends.group('Ann', 'Bob');
  const [backup, link] = await Promise.all([laptop.me.backup(), laptop.me.link({ confirm: () => true })]);
  const phone = await friends.node('phone', { link });
  const { id: cat } = createIdentity();
  await laptop.pals.meet(cat);
  await until(() => phone.pals.targets().includes(cat));
  await phone.me.remove(laptop.id);
  const next = await friends.network.node('next', { backup });
  await (await next.group<string>('trip')).send('I am back');
  expect(await history(bob, count(1))).toEqual(['Ann: I am back']);
});

test('the backup that a device began with ends when the user revokes it, and the next one works', async () => {
  const friends = new Friends();
  const { bob, backup: first } = await withPhone(friends);
  const next = await friends.network.node('next', { backup: first });
  await people(bob, (all) => all.some(({ devices }) => devices.includes(next.id)));
  const [began] = next.me.backups;
  const second = await next.me.backup();
  expect(next.me.backups.map(({ id }) => id)).toEqual([expect.any(String), began!.id]);
  expect(await next.me.revoke(began!.id)).toEqual([]);
  const late = await friends.network.node('late', { backup: first });
  const again = await friends.network.node('again', { backup: second });
  await people(bob, (all) => all.some(({ devices }) => devices.includes(again.id)));
  await (await next.group<string>('trip')).send('after');
  await history(bob, count(2));
  expect(bob.people.flatMap(({ devices }) => devices)).not.toContain(late.id);
  const trip = await late.group<string>('trip');
  await firstValueFrom(trip.events$.pipe(filter(({ name }) => name === 'removed')));
  await expect(trip.send('me, too')).rejects.toMatchObject({
    code: 'HEARSAY_NOT_A_MEMBER',
  });
});

test('at the next start, the same option changes nothing', async () => {
  const friends = new Friends();
  const [[ann, trip]] = await friends.group('Ann');
  await trip.send('before');
  const backup = await ann.me.backup();
  const remains = newRemains('next');
  const next = await friends.node('next', { backup }, remains);
  await (await next.group<string>('trip')).send('since');
  await next.close();
  const again = await friends.node('next', { backup }, remains);
  expect(linesOf(await again.group<string>('trip'))).toEqual(['next: before', 'next: since']);
  expect(again.id).toBe(next.id);
});

test('a backup does not mix with the groups and friends of somebody else', async () => {
  const friends = new Friends();
  const [[ann], [bob]] = await friends.group('Ann', 'Bob');
  const backup = await ann.me.backup();
  await bob.close();
  await expect(friends.node('bob', { backup }, bob.remains)).rejects.toMatchObject({
    code: 'HEARSAY_BAD_CONFIG',
    field: 'backup',
  });
});

test('a group that takes nothing now does not keep a new name from the others', async () => {
  const friends = new Friends();
  const [[ann], [, bob]] = await friends.group('Ann', 'Bob');
  const notes = implementationOf(await ann.group('notes')) as GroupHandle;
  notes.command = () => Promise.reject(new Error('Too much waits for the disk.'));
  await ann.rename('Zoë');
  expect(await people(bob, (all) => all.some(({ name }) => name === 'Zoë'))).toEqual(['Bob', 'Zoë']);
});

test('a new name shows in all groups at once, and stays after a restart', async () => {
  const friends = new Friends();
  const [[ann], [, bob]] = await friends.group('Ann', 'Bob');
  await ann.rename('Zoë');
  expect(await people(bob, (all) => all.some(({ name }) => name === 'Zoë'))).toEqual(['Bob', 'Zoë']);
  await expect(ann.rename('')).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
  await ann.close();
  const again = await friends.again(ann, 'Ann');
  expect(again.name).toBe('Zoë');
  await again.close();
  expect((await friends.node('Anna', {}, ann.remains)).name).toBe('Anna');
});
