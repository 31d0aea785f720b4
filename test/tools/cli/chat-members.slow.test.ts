/** `/mute`, `/remove` and `/leave` in a chat, on real groups. */
import { expect, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import { MemberCommands } from '../../../src/tools/cli/chat/member-commands.ts';
import type { Group, HearsayNode } from '../../../src/index.ts';
import { enter } from '../../../src/extensions/control/cli-chat-backend.ts';
import { Friends, people } from '../../extensions/groups/support/friends.ts';
import { next } from '../../support/nodes.ts';

async function typing(node: HearsayNode, group: Group<string>): Promise<(line: string) => Promise<string | undefined>> {
  const commands = new MemberCommands(await enter(node, 'trip'));
  return (line) => commands.run(line.split(' ')[0]!, line.split(' ')[1] ?? '', group.people);
}

test('a removal asks first, and warns of absent members who may not invite before it goes ahead', async () => {
  const [[ann, trip], [bob], [cat]] = await new Friends().group('Ann', 'Bob', 'Cat');
  await trip.setInviters('admins');
  await Promise.all([bob.close(), cat.close()]);
  await people(trip, (all) => all.filter(({ online }) => online).length === 1);
  const type = await typing(ann, trip);
  expect(await type('remove bob')).toMatch(/^Bob keeps what is there/);
  expect(await type('remove bob')).toMatch(/^Cat is away\./);
  expect(trip.people).toHaveLength(3);
  expect(await type('remove bob')).toBe('Bob is out.');
  expect(await people(trip, ({ length }) => length === 2)).toEqual(['Ann', 'Cat']);
});

test('of two members with one name, the start of the id chooses whom to mute', async () => {
  const [[ann, trip], [bob]] = await new Friends().group('Ann', 'Bob', 'Bob');
  const type = await typing(ann, trip);
  expect(await type('mute Bob')).toMatch(/^Who do you mean/);
  await type(`mute ${bob.id.slice(0, 8)}`);
  expect(trip.people.filter(({ muted }) => muted).map(({ id }) => id)).toEqual([bob.id]);
});

test('leaving takes the same command twice in a row', async () => {
  const [[ann, trip]] = await new Friends().group('Ann');
  const type = await typing(ann, trip);
  for (const line of ['leave', 'save', 'leave']) await type(line);
  expect(ann.groups).toEqual(['trip']);
  await type('leave');
  expect(ann.groups).toEqual([]);
});

test.each([
  [{}, true],
  [{ anyMember: true }, true],
  [{ befriend: false }, false],
  [{ befriend: false, anyMember: true }, false],
])('with the invite %j of a chat, two chats become friends: %s', async (options, areFriends) => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const link = await (await enter(ann, 'trip')).invite(options);
  await enter(bob, link);
  if (areFriends) await next(bob.pals.people$, ([one]) => one?.isMutual === true);
  expect([ann.pals.targets(), bob.pals.targets()]).toEqual(areFriends ? [[bob.id], [ann.id]] : [[], []]);
  await bob.pals.part(ann.id);
  await enter(bob, link);
  expect(bob.pals.targets()).toEqual([]);
});

test('/unfriend asks for itself, and ends the friendship with the membership', async () => {
  const [[ann, trip], [bob]] = await new Friends().group('Ann', 'Bob');
  await ann.pals.meet(bob.id);
  const type = await typing(ann, trip);
  await type('remove Bob');
  expect(await type('unfriend Bob')).toMatch(/Your friendship ends, too\.$/);
  expect(await type('unfriend Bob')).toBe('Bob is out.');
  expect(ann.pals.targets()).toEqual([]);
});

test('the chat expects no receipts if the spare key of a backup is the 17th device of the group', async () => {
  const friends = new Friends();
  const [[ann, trip]] = await friends.group('Ann', ...Array.from({ length: 14 }, (_, i) => `Friend${i}`));
  const { lacking$ } = await enter(ann, 'trip');
  /** Sends a message, and returns the names of those whose receipts the chat awaits right then. */
  const awaited = async (): Promise<readonly string[]> => {
    await trip.send('Hello');
    return firstValueFrom(lacking$!);
  };
  expect(await awaited()).not.toEqual([]);
  const restored = await friends.node('Ann', { backup: await ann.me.backup() });
  await restored.group('trip');
  await people(trip, (all) => all.flatMap(({ devices }) => devices).length === 16);
  expect(await awaited()).toEqual([]);
});
