/** What a newcomer runs into, and what it says. */
import { expect, jest, test } from '@jest/globals';
import type { PeerId } from '../../../src/index.ts';
import { Invites } from '../../../src/pals/invites.ts';
import { ManualClock } from '../../support/clock.ts';
import { Friends, history, linesOf, type Friend } from './support/friends.ts';

test('a group that was opened before the link was there gives way, and the app keeps the same object', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  await ann.send('welcome');
  const node = await friends.node('Bob');
  const early = await node.group<string>('trip');
  const heard: string[] = [];
  early.messages$.subscribe(({ data }) => heard.push(data));
  const trip = await node.accept<string>(await ann.invite());
  expect(trip).toBe(early);
  expect([linesOf(early), heard]).toEqual([['Ann: welcome'], ['welcome']]);
  await early.send('thanks');
  expect(await history(ann, ({ length }) => length === 2)).toEqual(['Ann: welcome', 'Bob: thanks']);
});

test('a group with other people in it stays, and the same link works with another name', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const [node, dan] = [await friends.node('Bob'), await friends.node('Dan')];
  await dan.accept(await (await node.group('trip')).invite());
  const link = await ann.invite();
  const message =
    'You have a group called "trip" already. Give this one another name: node.accept(link, { as: \'trip-2\' })';
  await expect(node.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_GROUP_EXISTS', message });
  const other = await node.accept<string>(link, { as: 'trip-2' });
  await other.send('hi Ann');
  expect(await history(ann, ({ length }) => length === 1)).toEqual(['Bob: hi Ann']);
  expect(node.groups).toEqual(['trip', 'trip-2']);
});

test('a group with an open invite does not give way, since the friend would look for it', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const node = await friends.node('Bob');
  await (await node.group('trip')).invite();
  await expect(node.accept(await ann.invite())).rejects.toMatchObject({ code: 'HEARSAY_GROUP_EXISTS' });
});

test('a member can use another link to the same group, under its name or without one', async () => {
  const [[, ann], [bobNode, bob]] = await new Friends().group('Ann', 'Bob');
  expect(await bobNode.accept(await ann.invite())).toBe(bob);
  expect(await bobNode.accept(await ann.invite(), { as: 'trip' })).toBe(bob);
});

test('an invite to a group that we left opens no other group of that name', async () => {
  const friends = new Friends();
  const [[annNode, ann]] = await friends.group('Ann');
  const link = await ann.invite();
  await ann.leave();
  const other = await annNode.group('trip');
  const bob = await friends.node('Bob');
  await expect(bob.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  expect(other.people.map(({ name }) => name)).toEqual(['Ann']);
});

test('a forgotten `await` is named', async () => {
  const [[node, ann]] = await new Friends().group('Ann');
  const invite = ann.invite();
  await expect(node.accept(invite as unknown as string)).rejects.toMatchObject({
    code: 'HEARSAY_BAD_INVITE',
    message: 'accept() got a promise. Did you forget "await" before invite()?',
  });
  await invite;
});

test('if the inviter is offline, the link still works later', async () => {
  const friends = new Friends();
  const [[annNode, ann]] = await friends.group('Ann');
  const link = await ann.invite();
  await annNode.close();
  const bob = await friends.node('Bob');
  await expect(bob.accept(link)).rejects.toMatchObject({
    code: 'HEARSAY_UNREACHABLE',
    message: "Ann's node does not answer. Ask Ann to start the app, then try again. The link is still good.",
  });
  await friends.again(annNode, 'Ann');
  expect((await bob.accept(link)).people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob']);
});

/** Bob accepts Ann's link, and she falls silent when the two have just become friends. */
async function silenced(): Promise<{
  friends: Friends;
  bob: Friend;
  clock: ManualClock;
  link: string;
  outcome: Promise<unknown>;
}> {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const clock = new ManualClock(Date.now());
  const bob = await friends.node('Bob', { clock });
  const link = await ann.invite();
  const isSilent = new Promise<void>((resolve) => {
    const spy = jest.spyOn(Invites.prototype, 'redeem');
    spy.mockImplementation(async function (this: Invites, ...given) {
      spy.mockRestore();
      const inviter = await this.redeem(...given);
      friends.network.memory.stall('Ann');
      resolve();
      return inviter;
    });
  });
  const outcome = bob.accept(link).catch((error: unknown) => error);
  await isSilent;
  // By the next turn, Bob waits for her answer.
  await new Promise(setImmediate);
  return { friends, bob, clock, link, outcome };
}

test('if the inviter falls silent, the link still works later', async () => {
  const { friends, bob, clock, link, outcome } = await silenced();
  clock.advance(30_000);
  expect(await outcome).toMatchObject({
    code: 'HEARSAY_UNREACHABLE',
    message: expect.stringContaining('The link is still good'),
  });
  friends.network.memory.unstall('Ann');
  expect((await bob.accept(link)).people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob']);
});

test('a node that closes while the inviter is silent says so', async () => {
  const { friends, bob, outcome } = await silenced();
  const closing = bob.close();
  expect(await outcome).toMatchObject({ code: 'HEARSAY_CLOSED' });
  friends.network.memory.unstall('Ann');
  await closing;
});

test('a link works once, and only the one who used it may use it again', async () => {
  const friends = new Friends();
  const [[, ann]] = await friends.group('Ann');
  const [bob, cat] = [await friends.node('Bob'), await friends.node('Cat')];
  const link = await ann.invite();
  const trip = await bob.accept(link);
  await expect(cat.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
  expect(await bob.accept(link)).toBe(trip);
  expect(cat.groups).toEqual([]);
});

test('a member who uses the link again opens the group, also when the inviter is away and the link has expired', async () => {
  const friends = new Friends();
  const [[annNode, ann]] = await friends.group('Ann');
  const bob = await friends.node('Bob');
  await ann.send('I have the tickets');
  await bob.accept(await ann.invite(), { as: 'holiday' });
  const link = await ann.invite();
  await bob.accept(link);
  for (const node of [annNode, bob]) await node.close();
  const later = await friends.node(
    'Bob',
    { clock: new ManualClock(Date.now() + 8 * 24 * 60 * 60 * 1_000) },
    bob.remains,
  );
  const group = await later.accept<string>(link, { as: 'holiday' });
  expect([group.name, linesOf(group)]).toEqual(['holiday', ['Ann: I have the tickets']]);
});

test('an invite of `pals` is for no group, and says so', async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  await expect(bob.accept(await ann.pals.invite())).rejects.toMatchObject({
    code: 'HEARSAY_BAD_INVITE',
    message: expect.stringContaining('not for a group'),
  });
  await expect(bob.accept('hello')).rejects.toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
});

test.each([
  [2, 'Only those who let somebody in can remove them. Mute hides what a person writes.'],
  [3, expect.stringMatching(/^You cannot remove this person from "trip"\. The owner removes anybody/)],
] as const)('under v%i a member cannot remove somebody whom another one let in', async (version, message) => {
  const [[annNode], [bobNode], [, cat]] = await new Friends(version).group('Ann', 'Bob', 'Cat');
  await expect(cat.remove(bobNode.id)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED', message });
  await expect(cat.remove(annNode.id)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
  await expect(cat.remove('f'.repeat(64) as PeerId)).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
});

test.each([
  { name: 'an empty name', open: ['', {}], field: 'name' },
  { name: 'a schema that is none', open: ['trip', { schema: 5 }], field: 'schema' },
  { name: 'a limit of zero', open: ['trip', { retention: { messages: 0 } }], field: 'retention.messages' },
  { name: 'more than a node saves', open: ['trip', { retention: { bytes: 2 ** 40 } }], field: 'retention.bytes' },
])('$name is a typed error', async ({ open, field }) => {
  const node = await new Friends().node('Ann');
  await expect(node.group(...(open as unknown as [string]))).rejects.toMatchObject({
    code: 'HEARSAY_BAD_CONFIG',
    field,
  });
});

test('a name for people has no control characters', async () => {
  await expect(new Friends().node('Ann', { name: 'Ann\u001b[2J' })).rejects.toMatchObject({
    code: 'HEARSAY_BAD_CONFIG',
    field: 'name',
  });
});

test.each([
  ['retension', { retension: { messages: 5 } }],
  ['files.qouta', { files: { qouta: 1, load: 1 } }],
  ['retention.days', { retention: { days: 1 } }],
])('the unknown option `%s` is refused, and no group is made', async (field, options) => {
  const ann = await new Friends().node('Ann');
  const refusal = { code: 'HEARSAY_BAD_CONFIG', field };
  await expect(ann.group('trip', options as object)).rejects.toMatchObject(refusal);
  await expect(ann.accept('hearsay:invite', options as object)).rejects.toMatchObject(refusal);
  await expect(ann.group('trip', { create: false })).rejects.toThrow('trip');
});
