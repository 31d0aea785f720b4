/** One person with several devices, as `node.me`. */
import { expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import type { Group, HearsayNode } from '../../../src/index.ts';
import { peerId } from '../../../src/base/ids.ts';
import { Friends, history, linesOf, people, type Friend } from '../groups/support/friends.ts';
import { until } from '../../support/until.ts';

const yes = { confirm: (): boolean => true };
const count =
  (lines: number) =>
  (all: readonly string[]): boolean =>
    all.length === lines;
const hasDevices =
  (devices: number, whose = 'Ann') =>
  (all: Group['people']): boolean =>
    all.some(({ name, devices: { length } }) => name === whose && length === devices);
const idsOf = ({ me }: HearsayNode): string[] => me.devices.map(({ id }) => id);

async function phoneOf(friends: Friends, laptop: HearsayNode, name = 'phone'): Promise<Friend> {
  return friends.node(name, { name: 'Ann', link: await laptop.me.link(yes) });
}

test('one link gives a new device all groups, their history and all friends', async () => {
  const friends = new Friends();
  const [[laptop, trip], [bobNode, bob]] = await friends.group('Ann', 'Bob');
  await laptop.pals.meet(bobNode.id);
  await trip.send('I have the tickets');
  await (await laptop.group<string>('notes')).send('Buy stamps');
  const phone = await phoneOf(friends, laptop);
  expect(phone.groups).toEqual(['notes', 'trip']);
  const [notes, onPhone] = [await phone.group<string>('notes'), await phone.group<string>('trip')];
  expect([linesOf(notes), linesOf(onPhone)]).toEqual([['Ann: Buy stamps'], ['Ann: I have the tickets']]);
  expect(notes.history[0]!.from.me).toBe(true);
  await people(bob, hasDevices(2));
  expect(phone.pals.targets()).toEqual([laptop.id, bobNode.id].sort());
  expect([idsOf(laptop), idsOf(phone)]).toEqual([
    [laptop.id, phone.id],
    [phone.id, laptop.id],
  ]);
});

test('groups and friends that come or go later follow by themselves, in both directions', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const phone = await phoneOf(friends, laptop);
  const recipes = await phone.group<string>('recipes');
  await recipes.send('Bread');
  await until(() => laptop.groups.includes('recipes'));
  const onLaptop = await laptop.group<string>('recipes');
  expect(await history(onLaptop, count(1))).toEqual(['Ann: Bread']);
  await onLaptop.send('Soup');
  expect(await history(recipes, count(2))).toEqual(['Ann: Bread', 'Ann: Soup']);
  const [bob, cat] = [await friends.node('Bob'), await friends.node('Cat')];
  await laptop.accept(await (await bob.group('book club')).invite());
  await laptop.pals.meet(bob.id);
  await phone.pals.redeem(await cat.pals.invite());
  await until(() => phone.groups.includes('book club') && phone.pals.targets().includes(bob.id));
  await until(() => laptop.pals.targets().includes(cat.id));
  await laptop.pals.part(cat.id);
  await until(() => !phone.pals.targets().includes(cat.id));
});

test('a device that drops all its targets stays a mutual of the other devices of its user', async () => {
  const friends = new Friends();
  const [laptop, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  await bob.pals.redeem(await laptop.pals.invite());
  const phone = await phoneOf(friends, laptop);
  await until(() => laptop.pals.mutuals().includes(phone.id));
  await Promise.all(laptop.pals.targets().map((peer) => laptop.pals.part(peer)));
  expect(laptop.pals.mutuals()).toEqual([phone.id]);
});

test('what the user calls a friend is the same on all devices, also on one that was off', async () => {
  const friends = new Friends();
  const [laptop, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  await bob.pals.redeem(await laptop.pals.invite());
  const phone = await phoneOf(friends, laptop);
  const listsOf = ({ pals }: HearsayNode): readonly string[] => pals.people()[0]?.lists ?? [];
  await laptop.pals.meet(bob.id, ['name: Bobby']);
  await until(() => listsOf(phone).length === 1);
  expect(listsOf(phone)).toEqual(['name: Bobby']);
  await phone.pals.meet(bob.id, ['work']);
  await until(() => listsOf(laptop).length === 2);
  await phone.close();
  await laptop.pals.meet(bob.id, ['name: Robert']);
  await laptop.pals.part(bob.id, ['name: Bobby']);
  const again = await friends.again(phone, 'Ann');
  await until(() => !listsOf(again).includes('name: Bobby'));
  expect([laptop, again].map(listsOf)).toEqual([
    ['name: Robert', 'work'],
    ['name: Robert', 'work'],
  ]);
});

test('a friend for whom a device has no room does not keep groups from it', async () => {
  const friends = new Friends();
  const [laptop, bob, cat] = [await friends.node('Ann'), await friends.node('Bob'), await friends.node('Cat')];
  for (const friend of [bob, cat]) await friend.pals.redeem(await laptop.pals.invite());
  await (await laptop.group<string>('notes')).send('Buy stamps');
  const phone = await friends.node('phone', { link: await laptop.me.link(yes), limits: { maxPals: 2 } });
  expect(linesOf(await phone.group<string>('notes'))).toEqual(['Ann: Buy stamps']);
});

test('a friend with two devices counts once against the limit', async () => {
  const friends = new Friends();
  const [laptop, dan] = [await friends.node('Ann'), await friends.node('Dan')];
  const cat = await friends.node('Cat', { limits: { maxPals: 1 } });
  await cat.pals.redeem(await laptop.pals.invite());
  const phone = await phoneOf(friends, laptop);
  await until(() => cat.pals.targets().includes(phone.id));
  await expect(cat.pals.meet(dan.id)).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED' });
});

test('a device that a friend lost goes, also if there is no room for the new one', async () => {
  const friends = new Friends();
  const [laptop, cat] = [await friends.node('Ann'), await friends.node('Cat')];
  await cat.pals.redeem(await laptop.pals.invite());
  const lost = await phoneOf(friends, laptop, 'lost');
  await until(() => cat.pals.targets().includes(lost.id));
  for (const digit of ['1', '2', '3']) await cat.pals.meet(peerId(digit.repeat(64)));
  await cat.close();
  await lost.close();
  await laptop.me.remove(lost.id);
  const phone = await phoneOf(friends, laptop);
  // What they had to tell Cat before is lost with them.
  for (const node of [phone, laptop]) await node.close();
  const again = await friends.node('Cat', { limits: { maxPals: 1 } }, cat.remains);
  await friends.again(laptop, 'Ann');
  await until(() => !again.pals.targets().includes(lost.id));
  expect(again.pals.targets()).not.toContain(phone.id);
});

test('a name that one device changes is that of all, also of one that was off', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const phone = await friends.node('phone', { link: await laptop.me.link(yes) });
  expect(phone.name).toBe('Ann');
  await phone.rename('Anna');
  await until(() => laptop.name === 'Anna');
  await phone.close();
  await laptop.rename('Annabel');
  const again = await friends.again(phone, 'phone');
  await until(() => again.name === 'Annabel');
  expect(laptop.name).toBe('Annabel');
});

test('nobody gets in before the user of the other device has said yes to the same digits', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  await laptop.group('notes');
  const asked: string[] = [];
  const link = await laptop.me.link({ confirm: ({ code }) => asked.push(code) > 1 });
  const shown: string[] = [];
  const showCode = (code: string): void => void shown.push(code);
  await expect(friends.node('thief', { link, showCode })).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
  expect(laptop.pals.targets()).toEqual([]);
  const phone = await friends.node('phone', { link, showCode });
  expect([phone.groups, shown]).toEqual([['notes'], asked]);
  await expect(friends.node('late', { link })).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  expect(asked).toHaveLength(2);
});

test('a link for a device and one for a friend are no good for each other', async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const link = await ann.me.link(yes);
  await expect(bob.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  await expect(bob.pals.redeem(link)).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  const invite = await (await ann.group('trip')).invite();
  await expect(friends.node('Cat', { link: invite })).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
});

test('a device that was linked stays so after a restart, and ignores links of that person then', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const link = await laptop.me.link(yes);
  const phone = await friends.node('phone', { name: 'Ann', link });
  await phone.close();
  await (await laptop.group<string>('notes')).send('while you were away');
  const again = await friends.node('phone', { name: 'Ann', link }, phone.remains);
  await until(() => again.groups.includes('notes'));
  expect(await history(await again.group('notes'), count(1))).toEqual(['Ann: while you were away']);
  expect(idsOf(again)).toEqual([phone.id, laptop.id]);
  await again.close();
  const third = await friends.node('phone', { name: 'Ann', link: await laptop.me.link(yes) }, phone.remains);
  expect(idsOf(third)).toEqual([phone.id, laptop.id]);
});

test('what a new device wrote alone in a group of that name comes along', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  await (await laptop.group<string>('notes')).send('on the laptop');
  const before = await friends.node('phone', { name: 'Ann' });
  await (await before.group<string>('notes')).send('on the phone');
  await before.close();
  const phone = await friends.node('phone', { name: 'Ann', link: await laptop.me.link(yes) }, before.remains);
  expect(phone.groups).toEqual(['notes']);
  const lines = ['Ann: on the laptop', 'Ann: on the phone'];
  expect(await history(await laptop.group('notes'), count(2))).toEqual(lines);
  expect(laptop.groups).toEqual(['notes']);
});

test('a group that one device leaves is hidden on the others, until the app opens it there', async () => {
  const friends = new Friends();
  const [[laptop, trip], [, bob]] = await friends.group('Ann', 'Bob');
  await trip.send('hello');
  const phone = await phoneOf(friends, laptop);
  await people(bob, hasDevices(2));
  await (await phone.group('trip')).leave();
  await until(() => laptop.me.hidden.length > 0);
  expect([laptop.groups, laptop.me.hidden, phone.groups]).toEqual([[], ['trip'], []]);
  await people(bob, hasDevices(1));
  expect(linesOf(await laptop.group('trip'))).toEqual(['Ann: hello']);
  expect([laptop.groups, laptop.me.hidden]).toEqual([['trip'], []]);
});

test('a group that a device left and joined again is back on the others', async () => {
  const friends = new Friends();
  const [[laptop], [, bob]] = await friends.group('Ann', 'Bob');
  const phone = await phoneOf(friends, laptop);
  await people(bob, hasDevices(2));
  await (await phone.group('trip')).leave();
  await until(() => laptop.me.hidden.length > 0);
  await phone.accept(await bob.invite());
  await until(() => laptop.groups.length > 0);
  expect([laptop.groups, laptop.me.hidden, phone.groups]).toEqual([['trip'], [], ['trip']]);
});

test.each(['first', 'second'])('a lost device is out of everything at once: the %s one', async (which) => {
  const friends = new Friends();
  const [[laptop, trip], [, bob]] = await friends.group('Ann', 'Bob');
  const phone = await phoneOf(friends, laptop);
  const onPhone = await phone.group<string>('trip');
  await people(bob, hasDevices(2));
  const isFirst = which === 'first';
  const [lost, left] = isFirst ? [laptop, phone] : [phone, laptop];
  const [atThief, ours] = isFirst ? [trip, onPhone] : [onPhone, trip];
  expect(await left.me.remove(lost.id)).toEqual([]);
  expect([idsOf(left), left.pals.targets().includes(lost.id)]).toEqual([[left.id], false]);
  await people(bob, hasDevices(1));
  await ours.send('it is gone');
  expect(await history(bob, count(1))).toEqual(['Ann: it is gone']);
  await expect(atThief.send('it is me')).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  expect(atThief.history).toEqual([]);
  await firstValueFrom(lost.me.devices$.pipe(filter(({ length }) => length === 1)));
  expect(idsOf(lost)).toEqual([lost.id]);
});

test('friends accept another device without being asked, see one person, and drop a device that is lost', async () => {
  const friends = new Friends();
  const [laptop, bob, cat] = [await friends.node('Ann'), await friends.node('Bob'), await friends.node('Cat')];
  for (const friend of [bob, cat]) await friend.pals.redeem(await laptop.pals.invite());
  await cat.close();
  const phone = await phoneOf(friends, laptop);
  await until(() => bob.pals.mutuals().includes(phone.id) && phone.pals.mutuals().includes(bob.id));
  expect([bob, phone].map(({ pals }) => pals.people().map(({ devices }) => [...devices].sort()))).toEqual([
    [[laptop.id, phone.id].sort()],
    [[bob.id], [cat.id]].sort(),
  ]);
  const catAgain = await friends.again(cat, 'Cat');
  await until(() => catAgain.pals.mutuals().includes(phone.id));
  await bob.pals.part(phone.id);
  expect(bob.pals.targets()).toEqual([]);
  await phone.me.remove(laptop.id);
  await until(() => !catAgain.pals.targets().includes(laptop.id));
  expect([bob.pals.targets(), catAgain.pals.targets()]).toEqual([[], [phone.id]]);
});

test('a group that two devices make at the same time becomes one', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const phone = await phoneOf(friends, laptop);
  const [one, other] = await Promise.all([laptop.group<string>('notes'), phone.group<string>('notes')]);
  await Promise.all([one.send('on the laptop'), other.send('on the phone')]);
  for (const group of [one, other])
    expect((await history(group, count(2))).sort()).toEqual(['Ann: on the laptop', 'Ann: on the phone']);
  expect([laptop.groups, phone.groups]).toEqual([['notes'], ['notes']]);
});

test('a device that is in one group only is no friend of its own user', async () => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const trip = await laptop.group<string>('trip');
  const tablet = await friends.node('tablet', { name: 'Ann' });
  await tablet.accept(await trip.invite({ device: true }));
  await people(trip, hasDevices(2));
  await laptop.pals.meet(tablet.id);
  expect([laptop.pals.targets(), laptop.pals.people()]).toEqual([[tablet.id], []]);
});
