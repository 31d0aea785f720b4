/** Accepting a link destroys nothing that was there before. */
import { expect, test } from '@jest/globals';
import { filter, firstValueFrom, NEVER, toArray } from 'rxjs';
import type * as Y from 'yjs';
import type { Group } from '../../../../src/index.ts';
import { HearsayError } from '../../../../src/base/errors.ts';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import type { Replica } from '../../../../src/extensions/groups/sync/anti-entropy.ts';
import { openDoc } from '../../../../src/integrations/yjs/index.ts';
import { ManualClock } from '../../../support/clock.ts';
import { crashed, Friends, history, linesOf, people, type Friend } from '../support/friends.ts';

const sameLink = (friends: readonly Friend[], link: string): Promise<PromiseSettledResult<Group<string>>[]> =>
  Promise.allSettled(friends.map((friend) => friend.accept<string>(link, { as: 'trip' })));

test('what somebody wrote alone comes along with `bring`', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  await ann.send('welcome');
  const bob = await friends.node('Bob');
  const early = await bob.group<string>('trip');
  const heard: string[] = [];
  early.messages$.subscribe(({ data }) => heard.push(data));
  for (const text of ['anybody here?', 'ok', 'ok']) await early.send(text);
  const [accepted] = await Promise.all([
    bob.accept<string>(await ann.invite(), { as: 'trip', bring: true }),
    early.send('I am late'),
  ]);
  expect(accepted).toBe(early);
  const all = ['Ann: welcome', 'Bob: anybody here?', 'Bob: ok', 'Bob: ok', 'Bob: I am late'];
  expect(await history(ann, ({ length }) => length === 5)).toEqual(all);
  expect(await history(early, ({ length }) => length === 5)).toEqual(all);
  // The app had those of Bob already.
  expect(heard).toEqual(['anybody here?', 'ok', 'ok', 'I am late', 'welcome']);
  await bob.close();
  expect(linesOf(await (await friends.again(bob, 'Bob')).group<string>('trip'))).toEqual(all);
});

test('messages that came along wait for a member, in sight, and are said once, although the node restarts', async () => {
  const friends = new Friends();
  const [[annNode, ann]] = await friends.group('Ann');
  const clock = new ManualClock(Date.now());
  const bob = await friends.node('Bob', { clock });
  const early = await bob.group<string>('trip');
  await early.send('one');
  await early.send('two');
  const link = await ann.invite();
  // Ann's node lets Bob in, and falls silent before it can tell him about the group.
  const inside = implementationOf(early) as GroupHandle<string>;
  const follow = inside.dispatcher.follow.bind(inside.dispatcher);
  inside.dispatcher.follow = async (shell) => {
    await annNode.close();
    return follow(shell);
  };
  let isOver = false;
  void bob.accept(link, { as: 'trip', bring: true }).then(() => (isOver = true));
  while (!isOver) {
    await new Promise(setImmediate);
    if (annNode.peers.length === 0) clock.advance(1_000);
  }
  expect(linesOf(early)).toEqual(['Bob: one', 'Bob: two']);
  const refused = expect(early.send('too soon')).rejects.toMatchObject({
    code: 'HEARSAY_NOT_A_MEMBER',
    message: expect.stringContaining('You are not in "trip" yet'),
  });
  await new Promise(setImmediate);
  clock.advance(5_000);
  await refused;
  await bob.close();
  const later = await (await friends.again(bob, 'Bob')).group<string>('trip');
  expect(linesOf(later)).toEqual(['Bob: one', 'Bob: two']);
  const back = await (await friends.again(annNode, 'Ann')).group<string>('trip');
  expect(await history(back, ({ length }) => length === 2)).toEqual(['Bob: one', 'Bob: two']);
  await later.send('three');
  expect(await history(back, ({ length }) => length === 3)).toEqual(['Bob: one', 'Bob: two', 'Bob: three']);
  expect(linesOf(later)).toEqual(['Bob: one', 'Bob: two', 'Bob: three']);
});

test.each([
  { when: 'before anything is copied', stop: (trip: GroupHandle) => Object.assign(trip.shell, { updates$: NEVER }) },
  {
    when: 'once all is copied',
    stop: (trip: GroupHandle) => Object.assign(trip.dispatcher, { follow: () => firstValueFrom(NEVER) }),
  },
])('a group comes along once, also if the node ends $when', async ({ stop }) => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  const early = await bob.group<string>('trip');
  await early.send('one');
  openDoc(early).getArray('list').push(['milk']);
  await early.send('two');
  stop(implementationOf(early) as GroupHandle);
  void bob.accept(await ann.invite(), { as: 'trip', bring: true }).catch(() => undefined);
  await people(ann, ({ length }) => length === 2);
  for (let turns = 0; turns < 100; turns += 1) await new Promise(setImmediate);
  const remains = await crashed(bob);
  const later = await (await friends.node('Bob', {}, remains)).group<string>('trip');
  expect(await history(ann, ({ length }) => length === 2)).toEqual(['Bob: one', 'Bob: two']);
  const list = openDoc(ann).getArray('list');
  openDoc(later);
  while (list.length === 0) await new Promise(setImmediate);
  expect([list.toJSON(), linesOf(later)]).toEqual([['milk'], ['Bob: one', 'Bob: two']]);
});

test('uninvite works at every moment of a join', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  let isJoining = true;
  const joined = bob.accept(await ann.invite()).finally(() => (isJoining = false));
  const calls: Promise<unknown>[] = [];
  for (; isJoining; await new Promise(setImmediate)) calls.push(bob.pals.uninvite());
  await joined;
  expect((await Promise.allSettled(calls)).filter(({ status }) => status === 'rejected')).toEqual([]);
});

test('a document that somebody wrote alone comes along, whether it is open or not', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const listOf = (group: Group<string>, name: string): Y.Array<string> => openDoc(group, name).getArray<string>('list');
  const bob = await friends.node('Bob');
  const early = await bob.group<string>('trip');
  const open = listOf(early, 'open');
  open.push(['milk']);
  const closed = openDoc(early, 'closed');
  closed.getArray('list').push(['bread']);
  while (Object.keys((implementationOf(early) as GroupHandle<string>).shell.saved('')).length < 2)
    await new Promise(setImmediate);
  closed.destroy();
  await bob.accept(await ann.invite(), { as: 'trip', bring: true });
  expect(listOf(early, 'closed').toJSON()).toEqual([]);
  const atAnn = [listOf(ann, 'open'), listOf(ann, 'closed')];
  while (atAnn.some(({ length }) => length === 0)) await new Promise(setImmediate);
  expect(atAnn.map((list) => list.toJSON())).toEqual([['milk'], ['bread']]);
});

test('an inviter cannot choose a name to read what somebody wrote alone, and the link is still good for others', async () => {
  const friends = new Friends();
  const mal = await friends.node('Mal');
  const diary = await mal.group<string>('diary');
  const bob = await friends.node('Bob');
  await (await bob.group('diary')).send('dear diary');
  const link = await diary.invite();
  await expect(bob.accept(link)).rejects.toMatchObject({
    code: 'HEARSAY_GROUP_EXISTS',
    message: expect.stringContaining(
      "To take that along, so that its members can read it, call node.accept(link, { as: 'diary', bring: true })",
    ),
  });
  expect(bob.pals.targets()).toEqual([]);
  const cat = await (await friends.node('Cat')).accept<string>(link);
  expect([linesOf(cat), bob.groups]).toEqual([[], ['diary']]);
});

const replicaWith = (missing: Replica['missing']): Replica => ({
  summary: () => 0,
  lacks: () => false,
  missing,
  merge: () => false,
});

test.each<[string, Replica['missing']]>([
  ['has data', () => Uint8Array.of(1)],
  [
    'throws',
    () => {
      throw new Error('not loaded yet');
    },
  ],
])('a replica that %s keeps an inviter from choosing the name of its group', async (_, missing) => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  const early = await bob.group<string>('trip');
  early.share('notes', replicaWith(missing));
  await expect(bob.accept(await ann.invite())).rejects.toMatchObject({ code: 'HEARSAY_GROUP_EXISTS' });
  expect(early.people).toHaveLength(1);
});

test('an empty replica and an empty document leave the name of their group free', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  const early = await bob.group<string>('trip');
  const empty = replicaWith(() => undefined);
  early.share('notes', empty);
  openDoc(early, 'list');
  await bob.accept(await ann.invite());
  expect([bob.groups, early.people.length]).toEqual([['trip'], 2]);
});

test('a group in which somebody was alone comes along with its open invites, which lead to the friends', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  const early = await (await bob.group<string>('trip')).invite();
  await bob.accept(await ann.invite(), { as: 'trip', bring: true });
  const cat = await (await friends.node('Cat')).accept<string>(early);
  expect(await people(cat, ({ length }) => length === 3)).toHaveLength(3);
});

test('a link that is accepted twice at once gives one group, as do two links to the same group', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const [bob, cat] = [await friends.node('Bob'), await friends.node('Cat')];
  const link = await ann.invite();
  const [one, other] = await sameLink([bob, bob], link);
  expect(one).toEqual({ status: 'fulfilled', value: await bob.group('trip') });
  expect(other).toEqual(one);
  const both = await Promise.all([await ann.invite(), await ann.invite()].map((each) => cat.accept(each)));
  expect(both[0]).toBe(both[1]);
  expect([bob.groups, cat.groups]).toEqual([['trip'], ['trip']]);
});

test('a group that closes can be opened at once, and every call to close it waits for its end', async () => {
  const node = await new Friends().node('Ann');
  const trip = await node.group<string>('trip');
  await trip.send('one');
  const closing = [trip.close(), trip.close()];
  const again = await node.group<string>('trip');
  expect(again).not.toBe(trip);
  await again.send('two');
  await Promise.all(closing);
  expect(linesOf(await node.group<string>('trip'))).toEqual(['Ann: one', 'Ann: two']);
  await expect(trip.send('three')).rejects.toMatchObject({
    code: 'HEARSAY_CLOSED',
    message: 'The group "trip" is closed. To open it again, call node.group("trip").',
  });
  const leaving = again.leave();
  expect(linesOf(await node.group<string>('trip'))).toEqual([]);
  await leaving;
});

test('a member who opens a group anew and leaves at once still says the last words', async () => {
  const [[, ann], [bobNode, bob]] = await new Friends().group('Ann', 'Bob');
  await bob.close();
  const again = await bobNode.group<string>('trip');
  await again.send('goodbye');
  await Promise.all([again.leave(), again.leave(), again.close()]);
  await people(ann, ({ length }) => length === 1);
  expect([linesOf(ann), bobNode.groups]).toEqual([['Bob: goodbye'], []]);
});

test('whoever closes a group while it lets him in can open it again and write', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  const accepted = bob.accept(await ann.invite());
  while (bob.groups.length === 0) await new Promise(setImmediate);
  void (await bob.group('trip')).close();
  await accepted;
  await (await bob.group('trip')).send('here I am');
  expect(await history(ann, ({ length }) => length === 1)).toEqual(['Bob: here I am']);
});

test('with `create: false`, a group that our user is leaving is gone, and one that is there opens', async () => {
  const node = await new Friends().node('Ann');
  const trip = await node.group<string>('trip');
  await trip.close();
  await (await node.group<string>('trip', { create: false })).send('hello');
  const leaving = (await node.group('trip')).leave();
  await expect(node.group('trip', { create: false })).rejects.toMatchObject({
    code: 'HEARSAY_NOT_A_MEMBER',
    message: 'You are in no group called "trip".',
  });
  await leaving;
  expect(node.groups).toEqual([]);
});

test('our own name is there as soon as a group is', async () => {
  const { people } = await (await new Friends().node('Ann')).group('trip');
  expect(people.map(({ name }) => name)).toEqual(['Ann']);
});

test('fields that a schema leaves out stay on this device', async () => {
  const friends = new Friends();
  const [[annNode], [, bob]] = await friends.group('Ann', 'Bob');
  const { z } = await import('zod');
  const typed = await annNode.group('trip', { schema: z.object({ text: z.string() }) });
  const row = { text: 'hi', passwordHash: 'secret' };
  await typed.send(row);
  const [message] = await firstValueFrom(bob.history$.pipe(filter(({ length }) => length === 1)));
  expect(message?.data).toEqual({ text: 'hi' });
});

test('a group that can no longer be read says so and closes, and opening it again starts a new one', async () => {
  const node = await new Friends().node('Ann');
  const trip = await node.group<string>('trip');
  await trip.send('one');
  const events = firstValueFrom(trip.events$.pipe(toArray()));
  const heard = firstValueFrom(trip.messages$.pipe(toArray()));
  const damage = new HearsayError('HEARSAY_STORE_DAMAGED', { field: 'store', message: 'damaged' });
  (implementationOf(trip) as GroupHandle<string>).shell.gaveUp(damage);
  const again = await node.group<string>('trip');
  expect([await events, (await heard).length]).toEqual([[{ name: 'stopped', reason: 'damaged' }], 1]);
  await expect(trip.send('two')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  await again.send('three');
  expect(linesOf(again)).toEqual(['Ann: one', 'Ann: three']);
});
