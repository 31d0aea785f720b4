/** Links that any member can honour: `group.invite({ anyMember: true })`. */
import { describe, expect, test } from '@jest/globals';
import { leave, poke, watch } from '../../../../src/base/agent.ts';
import { systemClock, type Clock } from '../../../../src/base/clock.ts';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { keysFrom, readGroupPart } from '../../../../src/extensions/groups/invites/any-member/link-format.ts';
import { GRACE_MS, isOpen, keysIn } from '../../../../src/extensions/groups/invites/any-member/link-keys.ts';
import type { AdmissionTerms } from '../../../../src/extensions/groups/invites/any-member/invite-link-interfaces.ts';
import { keyGrantIn, redemption } from '../../../../src/extensions/groups/invites/any-member/link-statements.ts';
import type { MembershipLog } from '../../../../src/extensions/groups/membership/membership-log.ts';
import type { Group, HearsayNode, PeerId } from '../../../../src/index.ts';
import { tokenHash } from '../../../../src/pals/invite-table.ts';
import { INVITE_LIFE_MS, parseInvite } from '../../../../src/pals/invite-link.ts';
import { befriend, newRemains, next } from '../../../support/nodes.ts';
import { crashed, Friends, history, people, type Friend } from '../support/friends.ts';
import { ANY, back, named, names } from './any-member.ts';

const handleOf = (group: Group<string>): GroupHandle => implementationOf(group) as GroupHandle;
const membersOf = (group: Group<string>): MembershipLog => handleOf(group).shell.members;
const openKeys = (group: Group<string>): number => keysIn(membersOf(group)).filter(isOpen).length;

/** Resolves once the membership log of a group is like that. */
async function heard(group: Group<string>, fits: () => boolean): Promise<void> {
  if (!fits()) await next(handleOf(group).updates$, fits);
}

/** Resolves once each of these members counts so many open keys. */
async function hasKeys(count: number, ...groups: Group<string>[]): Promise<void> {
  for (const group of groups) await heard(group, () => openKeys(group) === count);
}

/** A clock that the test can set ahead. */
function shifted(): Clock & { aheadMs: number } {
  const clock = { ...systemClock, aheadMs: 0, now: (): number => systemClock.now() + clock.aheadMs };
  return clock;
}

/** Ann has let in Bob, has made a link, and is offline. */
async function annAway(options: Parameters<Group['invite']>[0] = {}, version?: 2 | 3) {
  const friends = new Friends(version);
  const [[ann, trip], [bob, atBob]] = await friends.group('Ann', 'Bob');
  await trip.send('before');
  await history(atBob, (lines) => lines.length === 1);
  const link = await trip.invite({ ...ANY, ...options });
  await hasKeys(options.people ?? 1, atBob);
  await ann.close();
  return { friends, ann, bob, atBob, link };
}

describe('while the inviter is offline', () => {
  test.each([2, 3] as const)(
    'a member admits the newcomer, whom the inviter can remove later, under v%i',
    async (version) => {
      const { friends, ann, bob, atBob, link } = await annAway({}, version);
      const cat = await friends.node('Cat');
      const atCat = await cat.accept<string>(link);
      expect(await history(atCat, (lines) => lines.length === 1)).toEqual(['Ann: before']);
      await atCat.send('hello');
      expect(await history(atBob, (lines) => lines.length === 2)).toEqual(['Ann: before', 'Cat: hello']);
      expect([cat.pals.targets(), bob.pals.targets()]).toEqual([[], []]);
      await expect(atBob.remove(cat.id)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
      const [again, trip] = await back(friends, ann, 'Ann');
      await history(trip, (lines) => lines.length === 2);
      await trip.remove(cat.id);
      expect([trip.placesLeft(link), again.pals.placesLeft(link)]).toEqual([0, 0]);
      await named(atBob, 'Ann', 'Bob');
    },
  );

  test('a link admits as many people as it says, also at the same time, and its use rotates no key', async () => {
    const { friends, atBob, link } = await annAway({ people: 3 });
    const nodes = [await friends.node('Cat'), await friends.node('Dan'), await friends.node('Eve')];
    await Promise.all(nodes.map((node) => node.accept(link)));
    await named(atBob, 'Ann', 'Bob', 'Cat', 'Dan', 'Eve');
    await expect((await friends.node('Fay')).accept(link)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
    await atBob.send('all here');
    expect(membersOf(atBob).secrets).toEqual([]);
  });

  test('a newcomer gains no friend, and finds the inviter after a restart when the other member is gone', async () => {
    const { friends, ann, bob, link } = await annAway();
    const cat = await friends.node('Cat');
    await (await cat.accept<string>(link)).send('hello');
    await Promise.all([bob.close(), cat.close()]);
    const [again, trip] = await back(friends, ann, 'Ann');
    const [guest] = await back(friends, cat, 'Cat');
    await history(trip, (lines) => lines.includes('Cat: hello'));
    await trip.uninvite();
    expect([again.pals.targets(), guest.pals.targets(), names(trip)]).toEqual([[], [], ['Ann', 'Bob', 'Cat']]);
  });

  test('a member that was offline when the link was made honours its first link key, with the group closed', async () => {
    const friends = new Friends();
    const [[ann, trip], [bob]] = await friends.group('Ann', 'Bob');
    await bob.close();
    const link = await trip.invite({ ...ANY, people: 2 });
    await ann.close();
    const [cat, dan] = [await friends.node('Cat'), await friends.node('Dan')];
    await expect(cat.accept(link)).rejects.toThrow('No member of the group answers.');
    expect([cat.groups, cat.pals.targets()]).toEqual([[], []]);
    await friends.again(bob, 'Bob');
    await named(await cat.accept<string>(link), 'Ann', 'Bob', 'Cat');
    await expect(dan.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value: 'unknown-link' });
    await named((await back(friends, ann, 'Ann'))[1], 'Ann', 'Bob', 'Cat');
    await named(await dan.accept<string>(link), 'Ann', 'Bob', 'Cat', 'Dan');
  });

  test("the inviter's second device honours the link, and the newcomer's takes no link key", async () => {
    const friends = new Friends();
    const ann = await friends.node('Ann');
    const trip = await ann.group<string>('trip');
    const laptop = await friends.node('laptop', { link: await ann.me.link({ confirm: () => true }) });
    await people(trip, ([me]) => me?.devices.length === 2);
    const link = await trip.invite({ ...ANY, people: 2 });
    const atLaptop = await laptop.group<string>('trip');
    await hasKeys(2, atLaptop);
    await ann.close();
    const cat = await friends.node('Cat');
    await cat.accept(link);
    const phone = await friends.node('phone', { link: await cat.me.link({ confirm: () => true }) });
    await heard(atLaptop, () => membersOf(atLaptop).isIn(phone.id));
    await phone.accept(link);
    expect([names(atLaptop), openKeys(atLaptop)]).toEqual([['Ann', 'Cat'], 1]);
  });
});

describe('another attempt', () => {
  test('takes no second link key if the newcomer crashed before it saved the welcome', async () => {
    const { friends, atBob, link } = await annAway({ people: 2 });
    const remains = await crashed(await friends.node('Cat'));
    const first = await friends.node('Cat', {}, { ...remains, store: newRemains('lost').store });
    await first.accept(link);
    await first.close();
    const cat = await friends.node('Cat', {}, remains);
    await history(await cat.accept<string>(link), (lines) => lines.length === 1);
    expect(openKeys(atBob)).toBe(1);
  });

  test('under another name, at a member who has not heard of the first, is the same use', async () => {
    const friends = new Friends();
    const [[ann, trip], [bob, atBob], [dan, before]] = await friends.group('Ann', 'Bob', 'Dan');
    const link = await trip.invite({ ...ANY, people: 3 });
    await hasKeys(3, atBob, before);
    await Promise.all([ann.close(), dan.close()]);
    const cat = await friends.node('Cat');
    // Bob's answer is lost: her node ends as soon as he has admitted her.
    const closed = next(handleOf(atBob).updates$, () => membersOf(atBob).isIn(cat.id)).then(() => cat.close());
    await expect(cat.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    await Promise.all([closed, bob.close()]);
    const [, atDan] = await back(friends, dan, 'Dan');
    await (await friends.again(cat, 'Cathy')).accept(link);
    const [[, again], [, atAnn]] = [await back(friends, bob, 'Bob'), await back(friends, ann, 'Ann')];
    for (const group of [again, atAnn, atDan]) await named(group, 'Ann', 'Bob', 'Cathy', 'Dan');
    expect(keysIn(membersOf(again)).flatMap(({ users }) => users)).toEqual([cat.id]);
  });
});

describe('a link is worth nothing', () => {
  test.each<[string, (ann: Friend, trip: Group<string>, link: string) => Promise<void>]>([
    ['group.uninvite(link)', (_: Friend, trip: Group<string>, link: string) => trip.uninvite(link)],
    ['group.uninvite()', (_: Friend, trip: Group<string>) => trip.uninvite()],
    [
      'pals.uninvite(link), with the group closed',
      (ann, trip, link) => trip.close().then(() => ann.pals.uninvite(link)),
    ],
    ['pals.uninvite()', (ann: Friend) => ann.pals.uninvite()],
  ])('after %s, and those who came stay', async (_, takeBack) => {
    const friends = new Friends();
    const [[ann, trip], [, atBob]] = await friends.group('Ann', 'Bob');
    const link = await trip.invite({ ...ANY, people: 3 });
    await (await friends.node('Cat')).accept(link);
    await named(trip, 'Ann', 'Bob', 'Cat');
    await hasKeys(2, atBob);
    await takeBack(ann, trip, link);
    expect(trip.placesLeft(link)).toBe(0);
    await hasKeys(0, atBob);
    await ann.close();
    await expect((await friends.node('Dan')).accept(link)).rejects.toThrow('taken back');
    expect(names(atBob)).toEqual(['Ann', 'Bob', 'Cat']);
  });

  test('once somebody who came by it is removed, while other links go on', async () => {
    const friends = new Friends();
    const [[, trip], [, atBob]] = await friends.group('Ann', 'Bob');
    const [link, other] = [await atBob.invite({ ...ANY, people: 3 }), await atBob.invite(ANY)];
    await hasKeys(4, trip);
    const cat = await friends.node('Cat');
    await cat.accept(link);
    await named(trip, 'Ann', 'Bob', 'Cat');
    await trip.remove(cat.id);
    expect(openKeys(trip)).toBe(1);
    await named(atBob, 'Ann', 'Bob');
    const dan = await friends.node('Dan');
    await expect(dan.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
    await dan.accept(other);
    expect(atBob.placesLeft(link)).toBe(0);
  });

  test.each(['is removed', 'has left'])('once the inviter %s, and those who came stay', async (how) => {
    const friends = new Friends();
    const [[, trip], [bob, atBob]] = await friends.group('Ann', 'Bob');
    const link = await atBob.invite({ ...ANY, people: 2 });
    await (await friends.node('Cat')).accept(link);
    for (const group of [trip, atBob]) await named(group, 'Ann', 'Bob', 'Cat');
    await (how === 'is removed' ? trip.remove(bob.id) : atBob.leave());
    await named(trip, 'Ann', 'Cat');
    await bob.close();
    await expect((await friends.node('Dan')).accept(link)).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  });

  test("once the device that made it is removed by the inviter's restored backup", async () => {
    const friends = new Friends();
    const [[, trip], [bob, atBob]] = await friends.group('Ann', 'Bob');
    const link = await atBob.invite(ANY);
    const { words, data } = await bob.me.backup();
    await bob.close();
    const restored = await friends.node('new', { backup: { words, data } });
    await heard(trip, () => membersOf(trip).isIn(restored.id));
    await restored.me.remove(bob.id);
    await heard(trip, () => !membersOf(trip).isIn(bob.id));
    await expect((await friends.node('Dan')).accept(link)).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  });

  test("after 7 days by the member's clock, whatever the newcomer's says", async () => {
    const [friends, clock, behind] = [new Friends(), shifted(), shifted()];
    const ann = await friends.node('Ann', { clock });
    const trip = await ann.group<string>('trip');
    const link = await trip.invite(ANY);
    [clock.aheadMs, behind.aheadMs] = [INVITE_LIFE_MS, INVITE_LIFE_MS - 3_600_000];
    const cat = await friends.node('Cat', { clock: behind });
    await expect(cat.accept(link)).rejects.toThrow('by the clock of a member');
    expect([trip.placesLeft(link), names(trip)]).toEqual([0, ['Ann']]);
  });

  test('as a link of the inviter alone', async () => {
    const friends = new Friends();
    const [[ann, trip]] = await friends.group('Ann');
    const link = await trip.invite(ANY);
    await expect((await friends.node('Cat')).pals.redeem(link)).rejects.toThrow('Use it with node.accept(link)');
    await expect(ann.accept(link)).rejects.toThrow('your own invite');
    expect(trip.placesLeft(link)).toBe(1);
  });
});

test('two people who use one link key at members who are apart are both out, and the key rotates', async () => {
  const friends = new Friends();
  const [[ann, trip], [bob], [dan]] = await friends.group('Ann', 'Bob', 'Dan');
  const link = await trip.invite(ANY);
  await Promise.all([ann.close(), dan.close()]);
  const [cat, eve] = [await friends.node('Cat'), await friends.node('Eve')];
  await cat.accept(link);
  await Promise.all([bob.close(), cat.close()]);
  const [, atDan] = await back(friends, dan, 'Dan');
  const atEve = await eve.accept<string>(link);
  await back(friends, bob, 'Bob');
  await named(atDan, 'Ann', 'Bob', 'Dan');
  await atDan.send('among us');
  expect(membersOf(atDan).secrets.length).toBeGreaterThan(0);
  await people(atEve, (all) => !all.some(({ me }) => me));
  expect(atEve.history).toEqual([]);
});

describe('unused link keys', () => {
  test('count under v2 among the 32 of the inviter, and a link that does not fit changes nothing', async () => {
    const [[, trip]] = await new Friends(2).group('Ann', 'Bob');
    await expect(trip.invite({ ...ANY, people: 32 })).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED' });
    expect(keysIn(membersOf(trip))).toEqual([]);
    await trip.invite({ ...ANY, people: 31 });
    const { removalsLeft } = membersOf(trip);
    await trip.uninvite();
    expect([openKeys(trip), membersOf(trip).removalsLeft]).toEqual([0, removalsLeft - 1]);
  });

  test('that have expired make room for a new link under v2', async () => {
    const clock = shifted();
    const trip = await (await new Friends(2).node('Ann', { clock })).group<string>('trip');
    await trip.invite({ ...ANY, people: 20 });
    clock.aheadMs = 2 * INVITE_LIFE_MS;
    await trip.invite({ ...ANY, people: 20 });
    expect(openKeys(trip)).toBe(20);
  });

  test('that have expired end only after a time in which the inviter can hear of their use', async () => {
    const [friends, clock] = [new Friends(), shifted()];
    const start = (name: string, from?: Friend): Promise<Friend> => friends.node(name, { clock }, from?.remains);
    const [ann, bob, dan, cat] = [await start('Ann'), await start('Bob'), await start('Dan'), await start('Cat')];
    const trip = await ann.group<string>('trip');
    for (const node of [bob, dan]) await node.accept(await trip.invite());
    const link = await trip.invite({ ...ANY, people: 2 });
    await Promise.all([ann.close(), dan.close()]);
    await cat.accept(link);
    await Promise.all([bob.close(), cat.close()]);
    clock.aheadMs = 2 * INVITE_LIFE_MS;
    const atDan = await (await start('Dan', dan)).group<string>('trip');
    const again = await start('Ann', ann);
    const atAnn = await again.group<string>('trip');
    await atDan.send('in step');
    await history(atAnn, (lines) => lines.length === 1);
    await (await start('Bob', bob)).group('trip');
    await named(atAnn, 'Ann', 'Bob', 'Cat', 'Dan');
    expect(openKeys(atAnn)).toBe(1);
    await again.close();
    clock.aheadMs += GRACE_MS;
    await (await start('Ann', ann)).group('trip');
    await hasKeys(0, atDan);
    expect(names(atDan)).toEqual(['Ann', 'Bob', 'Cat', 'Dan']);
  });
});

test.each([
  [2, 126],
  [3, 1023],
] as const)(
  'under v%i the inviter confirms the goodbye of somebody who came by a link, who can return by its next place',
  async (version, removalsLeft) => {
    const friends = new Friends(version);
    const [[, trip]] = await friends.group('Ann');
    const link = await trip.invite({ ...ANY, people: 2 });
    const cat = await friends.node('Cat');
    const atCat = await cat.accept(link);
    while (trip.placesLeft(link) !== 1) await new Promise(setImmediate);
    await atCat.leave();
    await named(trip, 'Ann');
    await handleOf(trip).command((core) => core.tick());
    // Under v2, one removal confirms the key's goodbye, and one hers.
    expect(membersOf(trip).removalsLeft).toBe(removalsLeft);
    await named(await cat.accept<string>(link), 'Ann', 'Cat');
  },
);

test('a removed person is told that an earlier link is used up, also when asking for the name that the group has', async () => {
  const friends = new Friends();
  const [[, trip], [mal, atMal]] = await friends.group('Ann', 'Mal');
  const link = await trip.invite(ANY);
  await trip.remove(mal.id);
  await named(atMal, 'Ann');
  await expect(mal.accept(link, { as: 'trip' })).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
});

test('a link holds no secret of the group, and fits a QR code', async () => {
  const [[, trip]] = await new Friends().group('Ann', 'Bob', 'Cat', 'Dan', 'Eve', 'Fay');
  const link = await trip.invite({ ...ANY, people: 20 });
  const bytes = Buffer.from(link.split('&i=')[1]!, 'base64url');
  const topic = handleOf(trip).shell.name.slice('group/'.length);
  expect([bytes.includes(topic), bytes.includes(topic, 'hex'), link.length < 1_500]).toEqual([false, false, true]);
  expect(
    Object.keys(parseInvite(link, 0).group as object)
      .sort()
      .join(' '),
  ).toBe('grant id isGuest members places rules');
});

test.each([{ anyMember: 'yes' }, { ...ANY, device: true }, { ...ANY, people: 0 }, { ...ANY, people: 33 }])(
  'invite(%j) is refused',
  async (options) => {
    const [[, trip]] = await new Friends().group('Ann');
    await expect(trip.invite(options as never)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
  },
);

describe('bad input', () => {
  /** Asks a member as a newcomer would. @returns the answer, or the reason of a refusal */
  async function asker(node: HearsayNode, member: HearsayNode) {
    await befriend(member, node);
    let answered: (answer: unknown) => void;
    const app = await node.run('asker', {
      onPoke: ({ mark, data }) => [
        poke('/show', member.id, 'groups', 'link', (data as unknown[])[1]),
        watch(`/${mark}`, member.id, 'groups', (data as string[])[0]!),
      ],
      onAgent: (wire, sign) => {
        if (sign.type === 'fact') answered(sign.data);
        if (sign.type === 'watch-ack' && sign.refused !== undefined) answered(sign.refused);
        return sign.type === 'fact' ? leave(wire, member.id, 'groups') : undefined;
      },
    });
    let asked = 0;
    return (path: string, shown: unknown): Promise<unknown> =>
      new Promise((resolve) => void ((answered = resolve), app.poke(`ask-${(asked += 1)}`, [path, shown])));
  }

  test('admits nobody: garbage, signatures for another device or name, and the token as that of a plain link', async () => {
    const friends = new Friends();
    const [[ann, trip]] = await friends.group('Ann');
    const invite = parseInvite(await trip.invite(ANY), 0);
    const [{ id: group, grant }, link] = [readGroupPart(invite), tokenHash(invite.token)];
    const eve = await friends.node('Eve');
    const [ask, path] = [await asker(eve, ann), `/link/${group}/${link}/1/3`];
    const { context } = (await ask(path, { group, link, grant })) as AdmissionTerms;
    const signedFor = (device: PeerId, name: string) => {
      const key = keysFrom(invite.token, 1)[0]!;
      const statements = redemption(context, keyGrantIn(grant)!, { device, name }, (message) => key.sign(message));
      return { group, link, key: key.id, name: 'Eve', signatures: statements.map((one) => one.slice(32, 96)) };
    };
    const right = signedFor(eve.id, 'Eve');
    const wrong = [
      ...[null, 7, [], { group, link, grant: new Uint8Array(3) }, { group, link, signatures: 'none' }],
      ...[signedFor(ann.id, 'Eve'), signedFor(eve.id, 'Cat'), { ...right, signatures: right.signatures.slice(0, 1) }],
    ];
    for (const shown of wrong) expect(await ask(path, shown)).toMatchObject({ grants: [grant] });
    expect(await ask(`/welcome/${Buffer.from(invite.token).toString('hex')}/Eve/3`, null)).toBe('bad-invite');
    expect(await ask(`/link/${group}/${'0'.repeat(64)}/1/3`, null)).toBe('unknown-link');
    expect(await ask(`/link/${group}/${link}/1/2`, null)).toBe('update-hearsay');
    expect(names(trip)).toEqual(['Ann']);
    expect(await ask(path, right)).toMatchObject({ isUser: true });
  });

  test('in the part about the group gets a clear error', async () => {
    const [[, trip]] = await new Friends().group('Ann');
    const { addresses, group } = parseInvite(await trip.invite(ANY), 0);
    const read = (change: object) => () => readGroupPart({ addresses, group: { ...(group as object), ...change } });
    expect(read({ id: new Uint8Array(32) })().id).toHaveLength(64);
    expect(read({ rules: 99 })).toThrow('Update hearsay');
    for (const change of [{ id: 'text' }, { places: 33 }, { places: 0.5 }, { members: [[7]] }, { grant: null }])
      expect(read(change)).toThrow('does not say which group');
  });
});

describe('under group protocol v3', () => {
  /** Ann owns the group, and has let in Bob and Dan. */
  async function ranked() {
    const friends = new Friends();
    const ann = await friends.node('Ann');
    const [trip, bob, dan] = [await ann.group<string>('trip'), await friends.node('Bob'), await friends.node('Dan')];
    const [atBob, atDan] = [
      await bob.accept<string>(await trip.invite()),
      await dan.accept<string>(await trip.invite()),
    ];
    await named(atBob, 'Ann', 'Bob', 'Dan');
    return { friends, ann, trip, bob, atBob, dan, atDan };
  }

  test('a member admits the newcomer, and `uninvite` ends the other link keys', async () => {
    const { friends, trip, bob, atBob, atDan } = await ranked();
    const link = await atBob.invite({ ...ANY, people: 3 });
    await bob.close();
    const cat = await friends.node('Cat');
    await (await cat.accept<string>(link)).send('hello');
    const [, atAgain] = await back(friends, bob, 'Bob');
    await named(atAgain, 'Ann', 'Bob', 'Cat', 'Dan');
    await hasKeys(2, trip, atDan);
    await atAgain.uninvite(link);
    await hasKeys(0, trip, atDan);
    await expect((await friends.node('Eve')).accept(link)).rejects.toThrow('taken back');
    expect(await history(trip, (lines) => lines.length === 1)).toEqual(['Cat: hello']);
    expect([names(trip), membersOf(trip).secrets]).toEqual([['Ann', 'Bob', 'Cat', 'Dan'], []]);
  });

  test('an admin who removes the user of a link ends its other link keys', async () => {
    const { friends, trip, bob, atBob, dan, atDan } = await ranked();
    await trip.setRole(dan.id, 'admin');
    const link = await atBob.invite({ ...ANY, people: 3 });
    await hasKeys(3, trip, atDan);
    await bob.close();
    const cat = await friends.node('Cat');
    await cat.accept(link);
    await hasKeys(2, atDan);
    await people(atDan, (all) => all.length === 4 && all.some(({ role }) => role === 'admin'));
    await atDan.remove(cat.id);
    expect(openKeys(atDan)).toBe(0);
  });

  test.each(['is a reader', 'is no admin, and only admins invite'])('nobody gets in if the inviter %s', async (why) => {
    const { friends, trip, bob, atBob, dan } = await ranked();
    const link = await atBob.invite(ANY);
    await hasKeys(1, trip);
    await Promise.all([bob.close(), dan.close()]);
    await (why === 'is a reader' ? trip.setRole(bob.id, 'reader', { force: true }) : trip.setInviters('admins'));
    const cat = await friends.node('Cat');
    await expect(cat.accept(link)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED', value: 'may-not-invite' });
    expect([cat.groups, names(trip)]).toEqual([[], ['Ann', 'Bob', 'Dan']]);
  });

  test('two people who use one link key at members who are apart are both out, and the key rotates', async () => {
    const { friends, ann, trip, bob, dan } = await ranked();
    const link = await trip.invite(ANY);
    await Promise.all([ann.close(), dan.close()]);
    const cat = await friends.node('Cat');
    await cat.accept(link);
    await Promise.all([bob.close(), cat.close()]);
    const [, atDan] = await back(friends, dan, 'Dan');
    await (await friends.node('Eve')).accept(link);
    await back(friends, bob, 'Bob');
    await named(atDan, 'Ann', 'Bob', 'Dan');
    await atDan.send('among us');
    expect(membersOf(atDan).secrets.length).toBeGreaterThan(0);
  });

  test('the inviter forgets the keys of a link that has ended, and none of one that is open', async () => {
    const friends = new Friends();
    const trip = await (await friends.node('Ann')).group<string>('trip');
    const open = await trip.invite({ ...ANY, people: 2 });
    await (await (await friends.node('Cat')).accept(open)).leave();
    await named(trip, 'Ann');
    const ended = await trip.invite({ ...ANY, people: 32 });
    await trip.uninvite(ended);
    await handleOf(trip).command((core) => core.tick());
    expect(
      keysIn(membersOf(trip))
        .map(({ users }) => users.length)
        .sort(),
    ).toEqual([0, 1]);
    await expect((await friends.node('Dan')).accept(ended)).rejects.toMatchObject({ value: 'unknown-link' });
    expect(names(trip)).toEqual(['Ann']);
  });
});
