/** The commands about roles in a chat, on real groups. */
import { expect, test } from '@jest/globals';
import { MemberCommands } from '../../../src/tools/cli/chat/member-commands.ts';
import { RoleCommands } from '../../../src/tools/cli/chat/role-commands.ts';
import { enter } from '../../../src/extensions/control/cli-chat-backend.ts';
import { rankedGroup, rolesAt, startAll, stopAll } from '../../extensions/groups/roles/ranked.ts';
import { Timed, type Device } from '../../extensions/groups/support/timed.ts';

/** @returns `type`, which resolves with all that the chat has said since the last line */
async function chatAt(world: Timed, { node, trip }: Device): Promise<(line?: string) => Promise<string>> {
  const group = await enter(node, 'trip');
  const [roles, members, said] = [new RoleCommands(group), new MemberCommands(group), [] as string[]];
  group.news$.subscribe((news) => news.type === 'people' && said.push(...roles.update(news)));
  return async (line = '') => {
    const [command = '', about = ''] = line.split(' ');
    const answers = Promise.all([members.run(command, about, trip.people), roles.run(command, about)]);
    const all = await world.until(answers).catch((error: Error) => [error.message]);
    await world.settle(6_000);
    return [...all, ...said.splice(0)].filter(Boolean).join(' | ');
  };
}

test('the owner names an admin and chooses who invites, and everybody is told', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const [atAnn, atBob] = [await chatAt(world, ann), await chatAt(world, bob)];
  expect(await atBob('admin Ann')).toBe('The owner stays the owner until they hand the group over.');
  expect(await atBob('inviters admins')).toBe('Only the owner of the group can do that.');
  expect(await atAnn('admin bob')).toBe('Bob is an admin.');
  expect(await atAnn('admin bob')).toBe('Bob is an admin already.');
  expect(await atAnn('inviters all')).toMatch(/^Type \/inviters admins/);
  await atAnn('inviters admins');
  expect(await atBob()).toBe('You are an admin. | Only the owner and the admins can invite.');
  expect(await atBob('who')).toBe('Ann owns the group. You are an admin. Only the owner and the admins can invite.');
});

test('making a reader warns of members who are away, and the reader learns of it at the next start', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await stopAll(bob, cat);
  await world.settle();
  const type = await chatAt(world, ann);
  expect(await type('reader Bob')).toMatch(/^Cat is away\./);
  expect(rolesAt(ann)).toContain('Bob: member');
  expect(await type('reader Bob')).toBe('Bob can only read.');
  await startAll(world, bob);
  expect(await (await chatAt(world, bob))()).toBe('You can only read.');
});

test('handing over takes the same command twice in a row', async () => {
  const world = new Timed();
  const [ann] = await rankedGroup(world, 'Ann', 'Bob');
  const type = await chatAt(world, ann);
  for (const line of ['owner Bob', 'who', 'owner Bob']) await type(line);
  expect(rolesAt(ann)).toBe('Ann: owner, Bob: member');
  expect((await type('owner Bob')).split(' | ').sort()).toEqual(['Bob owns the group.', 'You are an admin.']);
});

test.each([
  ['Bob', 'Bob: owner'],
  ['nobody', 'Bob: member'],
  ['', 'Bob: member'],
])('an owner who leaves is asked for a successor, and names "%s"', async (heir, roles) => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const type = await chatAt(world, ann);
  expect(await type('leave')).toMatch(/Who should own it after you\?/);
  await type(`leave ${heir === 'Bob' ? 'nobody' : 'Bob'}`);
  expect(await type(`leave ${heir}`)).toMatch(/^(Bob|Nobody) would own the group/);
  await type(`leave ${heir}`);
  expect([ann.node.groups, rolesAt(bob)]).toEqual([[], roles]);
});

test('a member offers to carry on, and another one is asked, also at a later start', async () => {
  const world = new Timed();
  const [, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  const atBob = await chatAt(world, bob);
  expect(await atBob('takeover')).toMatch(/^This is for a group whose owner is gone/);
  await atBob('takeover');
  const atCat = await chatAt(world, cat);
  const follow = `follow ${bob.id.slice(0, 8)}`;
  expect(await atCat()).toBe(`Bob offers to carry on as the owner of this group. If you agree, type /${follow}`);
  expect(await atCat(follow)).toMatch(/^Bob can then remove anybody/);
  expect(await atCat(follow)).toContain('Bob owns the group.');
});

test.each([
  ['takeover', 'Bob'],
  ['owner Bob', 'Ann'],
])('/%s asks once more while a member is away who may know of other roles', async (line, typist) => {
  const world = new Timed();
  const [laptop, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  const phone = await laptop.link();
  await world.settle();
  await stopAll(laptop, cat);
  await world.settle();
  const device = typist === 'Ann' ? phone : bob;
  const type = await chatAt(world, device);
  await type(line);
  expect(await type(line)).toMatch(/^Cat is away\. /);
  expect(rolesAt(device)).toContain('Ann: owner');
  await type(line);
  expect(rolesAt(device)).toContain('Bob: owner');
});

test('in a group without roles, each command says so at once', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann', 'Bob');
  const type = await chatAt(world, ann);
  for (const line of ['admin Bob', 'owner Bob', 'takeover', 'follow Bob', 'inviters admins'])
    expect(await type(line)).toMatch(/^In this group everybody is equal/);
  expect(await type('who')).toBe('In this group: Ann, Bob.');
});

test('an upgrade warns of friends who have not updated, and everybody is told, also without an owner', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await bob.befriend(cat);
  await world.until(ann.trip.leave());
  await world.settle();
  const [atBob, atCat] = [await chatAt(world, bob), await chatAt(world, cat)];
  expect(await atBob('upgrade')).toContain('a friend who has not heard of the upgrade yet');
  expect(bob.trip.protocolVersion).toBe(2);
  for (const said of [await atBob('upgrade'), await atCat()]) expect(said).toMatch(/^This group was upgraded/);
  expect(await atCat('upgrade')).toBe('This group is up to date.');
});
