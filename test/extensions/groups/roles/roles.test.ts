/** Admins, the right to invite, handing over and taking over, on whole nodes. */
import { describe, expect, jest, test } from '@jest/globals';
import { RoleStatements } from '../../../../src/extensions/groups/membership/v3/role-statements.ts';
import { Timed, type Device } from '../support/timed.ts';
import { done, keeperOf, rankedGroup, rolesAt, startAll, stopAll } from './ranked.ts';
import '../../../support/cheap-scrypt.ts';

const refusal = (value: string): object => ({
  code: 'HEARSAY_REFUSED',
  value,
  message: expect.stringContaining('"trip"'),
});

test('in a group of protocol v2 everybody is a member, and the calls for roles say what to do', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const { trip } = ann;
  const calls = [
    () => trip.setRole(bob.id, 'admin'),
    () => trip.setInviters('admins'),
    () => trip.handOver(bob.id),
    () => trip.takeOver(),
    () => trip.follow(bob.id),
    () => trip.leave({ successor: bob.id }),
  ];
  const error = { code: 'HEARSAY_NOT_SUPPORTED', message: expect.stringContaining('upgrade()') };
  for (const call of calls) await expect(world.until(call())).rejects.toMatchObject(error);
  expect([rolesAt(ann), trip.inviters, trip.proposals]).toEqual(['Ann: member, Bob: member', 'members', []]);
  await done(world, trip.leave({ successor: null }));
  expect(bob.people).toEqual(['Bob: 1']);
});

describe('a device that opens a group which was upgraded while it was off', () => {
  const calls: Record<string, readonly [(ann: Device, bob: Device) => Promise<void>, string]> = {
    setRole: [(ann, bob) => ann.trip.setRole(bob.id, 'admin'), 'Ann: owner, Bob: admin; members'],
    setInviters: [(ann) => ann.trip.setInviters('admins'), 'Ann: owner, Bob: member; admins'],
    handOver: [(ann, bob) => ann.trip.handOver(bob.id), 'Ann: admin, Bob: owner; members'],
    takeOver: [(ann) => ann.trip.takeOver(), 'Ann: owner, Bob: member; members'],
    leave: [(ann, bob) => ann.trip.leave({ successor: bob.id }), 'Bob: owner; members'],
  };

  test.each(Object.entries(calls))('follows the upgrade before %s', async (_name, [call, expected]) => {
    const world = new Timed(2);
    const [ann, bob] = await world.group('Ann', 'Bob');
    await ann.stop();
    await done(world, bob.trip.upgrade());
    await ann.start();
    expect(ann.trip.protocolVersion).toBe(2);
    await done(world, call(ann, bob));
    expect(`${rolesAt(bob)}; ${bob.trip.inviters}`).toBe(expected);
  });
});

test('a device that has just opened a group of protocol v2 refuses roles, and does not upgrade it', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  for (const call of [() => ann.trip.handOver(bob.id), () => ann.trip.leave({ successor: bob.id })]) {
    await ann.stop();
    await ann.start();
    await expect(world.until(call())).rejects.toMatchObject({ value: 'no-roles' });
  }
  expect([ann.trip.protocolVersion, bob.people]).toEqual([2, ['Ann: 1', 'Bob: 1']]);
});

test('an unconfirmed device cannot become an admin or the owner, and gets the role of its user later', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const phone = await bob.link();
  await phone.stop();
  await done(world, ann.trip.remove(bob.id));
  await bob.join(ann);
  const { trip } = ann;
  const { id } = trip.people.find(({ devices }) => devices.includes(phone.id))!;
  for (const call of [() => trip.setRole(id, 'admin'), () => trip.handOver(id), () => trip.leave({ successor: id })])
    await expect(world.until(call())).rejects.toMatchObject(refusal('unconfirmed'));
  expect(rolesAt(ann)).toBe('Ann: owner, Bob: member, Bob: member');
  await done(world, trip.setRole(bob.id, 'admin'));
  await startAll(world, phone);
  expect([rolesAt(ann), ann.people]).toEqual(['Ann: owner, Bob: admin', ['Ann: 1', 'Bob: 2']]);
});

test('roles reach members, other devices, newcomers and backups, and outlast a restart', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  const phone = await bob.link();
  await done(world, phone.trip.setRole(cat.id, 'reader'));
  const restored = await world.device('Ann', { backup: await ann.node.me.backup() });
  await ann.stop();
  await done(world, restored.trip.setInviters('admins'));
  const dan = await (await world.device('Dan')).join(phone);
  await stopAll(cat);
  await startAll(world, ann, cat);
  for (const one of [ann, bob, cat, dan, phone, restored])
    expect([rolesAt(one), one.trip.inviters]).toEqual(['Ann: owner, Bob: admin, Cat: reader, Dan: member', 'admins']);
});

test('each call that a role does not allow is refused with its reason, and changes nothing', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan');
  for (const { id } of [bob, cat]) await done(world, ann.trip.setRole(id, 'admin'));
  const stranger = await world.device('Eve');
  const calls: readonly (readonly [() => Promise<void>, string])[] = [
    [() => dan.trip.setRole(dan.id, 'reader'), 'officers-only'],
    [() => dan.trip.setRole(dan.id, 'admin'), 'owner-only'],
    [() => bob.trip.setRole(dan.id, 'admin'), 'owner-only'],
    [() => bob.trip.setRole(cat.id, 'reader'), 'owner-only'],
    [() => bob.trip.setRole(bob.id, 'member'), 'admin-stays'],
    [() => bob.trip.setRole(ann.id, 'member'), 'owner-stays'],
    [() => ann.trip.setRole(ann.id, 'admin'), 'owner-stays'],
    [() => bob.trip.setInviters('admins'), 'owner-only'],
    [() => bob.trip.handOver(bob.id), 'owner-only'],
    [() => bob.trip.handOver(ann.id), 'owner-only'],
    [() => bob.trip.leave({ successor: cat.id }), 'owner-only'],
    [() => bob.trip.follow(cat.id), 'no-proposal'],
    [() => bob.trip.remove(cat.id), 'not-yours'],
    [() => bob.trip.remove(ann.id), 'not-yours'],
  ];
  for (const [call, reason] of calls) await expect(world.until(call())).rejects.toMatchObject(refusal(reason));
  await expect(world.until(ann.trip.handOver(stranger.id))).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  await expect(ann.trip.setRole(bob.id, 'owner' as never)).rejects.toThrow('handOver()');
  await world.settle();
  for (const one of [ann, bob, dan]) expect(rolesAt(one)).toBe('Ann: owner, Bob: admin, Cat: admin, Dan: member');
});

test('a change that would not count is refused, with the part of it that would', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  const spy = jest.spyOn(RoleStatements.prototype, 'setRole');
  spy.mockImplementationOnce(function (this: RoleStatements, devices, _role, lastOf) {
    return this.setRole(devices, 'member', lastOf);
  });
  await expect(world.until(ann.trip.setRole(bob.id, 'admin'))).rejects.toMatchObject(refusal('no-effect'));
  spy.mockRestore();
  await world.settle();
  expect([ann, bob].map(rolesAt)).toEqual(['Ann: owner, Bob: reader', 'Ann: owner, Bob: reader']);
});

test('an admin removes somebody whom the founder let in, after the founder has left', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan');
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  await done(world, ann.trip.leave({ successor: null }));
  await done(world, bob.trip.remove(cat.id));
  await bob.say('without Cat');
  expect([rolesAt(dan), dan.texts, cat.texts]).toEqual(['Bob: admin, Dan: member', ['without Cat'], []]);
});

test('a member who loses the right to invite gets no link, and earlier links let in only own devices', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const link = await world.until(bob.trip.invite());
  const seen: string[] = [];
  bob.trip.people$.subscribe(() => seen.push(bob.trip.inviters));
  await done(world, ann.trip.setInviters('admins'));
  expect(seen.at(-1)).toBe('admins');
  await expect(bob.trip.invite()).rejects.toMatchObject(refusal('may-not-invite'));
  const [cat, phone] = [await world.device('Cat'), await world.device('Bob')];
  await expect(world.until(cat.node.accept(link))).rejects.toMatchObject({
    code: 'HEARSAY_REFUSED',
    value: 'may-not-invite',
  });
  await done(world, phone.node.accept(await world.until(bob.trip.invite({ device: true }))));
  expect([ann.people, cat.node.groups]).toEqual([['Ann: 1', 'Bob: 2'], []]);
});

test('links have no uses left while their maker may not invite, except those for own devices', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const links: string[] = [];
  for (const options of [{ people: 2 }, { people: 3, anyMember: true }, { device: true }])
    links.push(await world.until(bob.trip.invite(options)));
  const left = () => links.map((link) => bob.trip.placesLeft(link));
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  expect([left(), bob.node.pals.placesLeft(links[0]!)]).toEqual([[0, 0, 1], 0]);
  await done(world, ann.trip.setRole(bob.id, 'member'));
  expect(left()).toEqual([2, 3, 1]);
});

test('after a handover the former owner is an admin, and the new one can demote her', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await done(world, ann.trip.handOver(bob.id));
  for (const one of [ann, bob, cat]) expect(rolesAt(one)).toBe('Ann: admin, Bob: owner, Cat: member');
  await done(world, bob.trip.setRole(ann.id, 'reader'));
  expect([rolesAt(ann), cat.events]).toEqual(['Ann: reader, Bob: owner, Cat: member', []]);
});

test('a former owner who proposes herself again has signed no rival handover', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await done(world, ann.trip.handOver(bob.id));
  await done(world, ann.trip.takeOver());
  expect([bob.eventNames, bob.trip.proposals]).toMatchObject([['proposal'], [{ person: ann.id, isRival: false }]]);
});

test('a member who was away follows many handovers', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await cat.stop();
  for (let round = 0; round < 3; round += 1) {
    await done(world, ann.trip.handOver(bob.id));
    await done(world, bob.trip.handOver(ann.id));
  }
  await done(world, ann.trip.handOver(bob.id));
  await startAll(world, cat);
  expect([rolesAt(cat), cat.trip.proposals]).toEqual(['Ann: admin, Bob: owner, Cat: member', []]);
});

test('an owner names somebody else as the successor, and a refused call hides the group nowhere', async () => {
  const world = new Timed();
  const [laptop, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const phone = await laptop.link();
  await laptop.node.me.backup();
  const refused = laptop.trip.leave({ everywhere: true, successor: laptop.id });
  await expect(world.until(refused)).rejects.toMatchObject(refusal('own-successor'));
  await world.settle();
  expect(phone.node.me.hidden).toEqual([]);
  await done(world, phone.trip.leave());
  await done(world, laptop.trip.leave({ successor: bob.id }));
  expect([rolesAt(bob), laptop.node.groups]).toEqual(['Bob: owner', []]);
  await done(world, bob.trip.leave());
  expect(bob.node.groups).toEqual([]);
});

test.each<[string, (ann: Device) => Promise<void>]>([
  ['leave()', ({ trip }) => trip.leave()],
  ['leave({ everywhere: true })', ({ trip }) => trip.leave({ everywhere: true })],
  ['remove() of herself', ({ trip, id }) => trip.remove(id)],
])('an owner leaves by %s without a successor, and the others go on', async (_, leave) => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await done(world, leave(ann));
  const cat = await (await world.device('Cat')).join(bob);
  expect([ann.node.groups, rolesAt(cat)]).toEqual([[], 'Bob: member, Cat: member']);
});

test.each(['a later farewell', 'a keeper', 'a keeper whose store has expired'])(
  'the handover of an owner who leaves alone arrives with her goodbye, by %s',
  async (way) => {
    const world = new Timed();
    const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
    const keeper = way === 'a later farewell' ? undefined : await keeperOf(world, ann, bob, cat);
    await stopAll(bob, cat);
    await done(world, ann.trip.leave({ successor: bob.id }));
    await ann.stop();
    if (way.endsWith('expired')) {
      await keeper!.stop();
      await world.settle(60 * 86_400_000);
      await keeper!.start({ storeForFriends: true });
    }
    await startAll(world, ...(keeper === undefined ? [ann] : []), cat);
    expect(rolesAt(cat)).toBe('Bob: owner, Cat: member');
  },
);

test('a keeper has a new role although its author stops at once', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  await keeperOf(world, ann, bob);
  await bob.stop();
  await world.until(ann.trip.setRole(bob.id, 'admin'));
  expect(ann.trip.keepers).toMatchObject([{ hasAll: false }]);
  await world.settle(200);
  expect(ann.trip.keepers).toMatchObject([{ hasAll: true }]);
  await ann.stop();
  await startAll(world, bob);
  expect(rolesAt(bob)).toBe('Ann: owner, Bob: admin');
});

test('each user decides whether to follow a member who takes over, for all devices and for good', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan');
  await done(world, bob.node.pals.redeem(await cat.node.pals.invite()));
  await done(world, bob.node.pals.redeem(await dan.node.pals.invite()));
  const phone = await cat.link();
  await ann.stop();
  await done(world, bob.trip.takeOver());
  const [before, after] = ['Ann: owner, Bob: member', 'Ann: member, Bob: owner'].map(
    (text) => `${text}, Cat: member, Dan: member`,
  );
  expect([bob, cat, dan].map(rolesAt)).toEqual([after, before, before]);
  expect([bob.trip.proposals, bob.events]).toEqual([[], []]);
  expect(cat.trip.proposals).toEqual([{ person: bob.id, name: 'Bob', by: bob.id, isRival: false }]);
  expect(cat.trip.proposals).toBe(cat.trip.proposals);
  await done(world, cat.trip.follow(bob.id));
  expect(cat.events).toMatchObject([{ name: 'proposal', person: bob.id }]);
  await stopAll(cat, dan);
  await startAll(world, ann, cat, dan);
  expect([cat, phone, dan, ann].map(rolesAt)).toEqual([after, after, before, before]);
  expect([cat, phone, dan, ann].map(({ trip }) => trip.proposals.length)).toEqual([0, 0, 1, 1]);
  await dan.say('still one group');
  expect(cat.texts).toEqual(['still one group']);
});

describe('a takeover by a member who has missed changes of the lost owner', () => {
  async function withLostOwner() {
    const world = new Timed();
    const [ann, bob, cat, dan] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan');
    for (const one of [cat, dan]) await bob.befriend(one);
    await bob.stop();
    await done(world, ann.trip.setRole(cat.id, 'admin'));
    await done(world, ann.trip.setRole(dan.id, 'reader'));
    await done(world, ann.trip.setInviters('admins'));
    await stopAll(ann, cat, dan);
    await startAll(world, bob);
    return { world, bob, cat, dan };
  }

  test('is refused with now: false until only the owner is offline, and then keeps the changes', async () => {
    const { world, bob, cat, dan } = await withLostOwner();
    const refused = world.until(bob.trip.takeOver({ now: false }));
    const value = bob.trip.people.map(({ name }) => name).filter((name) => name === 'Cat' || name === 'Dan');
    await expect(refused).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value });
    expect(rolesAt(bob)).toContain('Ann: owner');
    await startAll(world, cat, dan);
    await done(world, bob.trip.takeOver({ now: false }));
    await done(world, cat.trip.follow(bob.id));
    expect([rolesAt(cat), cat.trip.inviters]).toEqual(['Ann: member, Bob: owner, Cat: admin, Dan: reader', 'admins']);
    expect(bob.events).toEqual([]);
  });

  test('goes ahead by default with the event unheard, and followers lose the changes', async () => {
    const { world, bob, cat } = await withLostOwner();
    await done(world, bob.trip.takeOver());
    expect(bob.events).toEqual([{ name: 'unheard', reason: expect.stringMatching(/: (Cat, Dan|Dan, Cat)$/) }]);
    await startAll(world, cat);
    await done(world, cat.trip.follow(bob.id));
    expect([rolesAt(cat), cat.trip.inviters]).toEqual(['Ann: member, Bob: owner, Cat: member, Dan: member', 'members']);
  });
});

test('a handover raises unheard while another device of the owner and a member are offline', async () => {
  const world = new Timed();
  const [laptop, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  const phone = await laptop.link();
  await world.settle();
  await stopAll(laptop, bob);
  await world.settle();
  await done(world, phone.trip.handOver(cat.id));
  expect(phone.events).toEqual([{ name: 'unheard', reason: expect.stringContaining('Bob') }]);
});

test('a reader who takes over can write', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  await done(world, ann.trip.setRole(bob.id, 'reader'));
  await done(world, bob.trip.takeOver());
  await bob.say('mine');
  expect([bob.texts, cat.texts]).toEqual([['mine'], []]);
  await done(world, cat.trip.follow(bob.id));
  expect(cat.texts).toEqual(['mine']);
});

test('somebody whom one device of the owner made an admin, and another a reader, is an admin who can write', async () => {
  const world = new Timed();
  const [laptop, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const phone = await laptop.link();
  await stopAll(phone, bob);
  await done(world, laptop.trip.setRole(bob.id, 'reader'));
  await laptop.stop();
  await phone.start();
  await done(world, phone.trip.setRole(bob.id, 'admin'));
  await startAll(world, laptop, bob);
  await bob.say('hello');
  expect([rolesAt(laptop), laptop.texts]).toEqual(['Ann: owner, Bob: admin', ['hello']]);
});

test('an owner who hands over twice is reported, and each device keeps the handover that it saw first', async () => {
  const world = new Timed();
  const [laptop, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
  const phone = await laptop.link();
  await stopAll(phone, cat);
  await done(world, laptop.trip.handOver(bob.id));
  await stopAll(laptop, bob);
  await startAll(world, phone, cat);
  await done(world, phone.trip.handOver(cat.id));
  await startAll(world, laptop, bob);
  expect([bob, cat].map(rolesAt)).toEqual([
    'Ann: admin, Bob: owner, Cat: member',
    'Ann: admin, Bob: member, Cat: owner',
  ]);
  expect(bob.events).toMatchObject([
    { name: 'two-faced', person: laptop.id },
    { name: 'proposal', person: cat.id },
  ]);
  expect(bob.trip.proposals).toEqual([{ person: cat.id, name: 'Cat', by: laptop.id, isRival: true }]);
  await done(world, bob.trip.follow(cat.id));
  expect(rolesAt(bob)).toBe(rolesAt(cat));
});

test('a person is back if the admin who removed them had been demoted, and those who saw the removal are told', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await rankedGroup(world, 'Ann', 'Bob', 'Cat', 'Dan');
  await done(world, bob.node.pals.redeem(await dan.node.pals.invite()));
  await done(world, ann.trip.setRole(bob.id, 'admin'));
  await stopAll(bob, cat, dan);
  await done(world, ann.trip.setRole(bob.id, 'member'));
  await ann.stop();
  await startAll(world, bob, dan);
  await done(world, bob.trip.remove(cat.id));
  expect(dan.people).toEqual(['Ann: 1', 'Bob: 1', 'Dan: 1']);
  await startAll(world, ann, cat);
  for (const one of [bob, dan])
    expect(one.events.filter(({ name }) => name === 'removal-undone')).toMatchObject([{ person: cat.id }]);
  await dan.say('welcome back');
  await cat.say('thanks');
  for (const one of [ann, cat, dan]) expect(one.texts).toEqual(['welcome back', 'thanks']);
});

type Call = (phone: Device, heir: Device, options?: { now: boolean }) => Promise<void>;

describe.each<[string, Call]>([
  ['handOver', ({ trip }, { id }, options) => trip.handOver(id, options)],
  ['leave with a successor', ({ trip }, { id }) => trip.leave({ successor: id })],
  ['setInviters', ({ trip }, _, options) => trip.setInviters('admins', options)],
  ['setRole', ({ trip }, { id }) => trip.setRole(id, 'admin')],
])("%s on the owner's phone", (name, call) => {
  async function withPhone() {
    const world = new Timed();
    const [laptop, bob, cat] = await rankedGroup(world, 'Ann', 'Bob', 'Cat');
    const phone = await laptop.link();
    await world.settle();
    return { world, laptop, phone, bob, cat };
  }

  test('keeps an admin whom the laptop has named a moment ago', async () => {
    const { world, laptop, phone, bob, cat } = await withPhone();
    const promotion = laptop.trip.setRole(bob.id, 'admin');
    await done(
      world,
      promotion.then(() => call(phone, cat)),
    );
    expect(rolesAt(cat)).toContain('Bob: admin');
  });

  test('keeps an admin whom the laptop named before the phone started', async () => {
    const { world, laptop, phone, bob, cat } = await withPhone();
    await phone.stop();
    await done(world, laptop.trip.setRole(bob.id, 'admin'));
    await phone.start();
    await done(world, call(phone, cat));
    expect(rolesAt(cat)).toContain('Bob: admin');
  });

  test('goes ahead while the laptop and a member are offline, unless it has now: false', async () => {
    const { world, laptop, phone, bob, cat } = await withPhone();
    await stopAll(laptop, bob);
    await world.settle();
    const state = () => `${rolesAt(cat)}, ${cat.trip.inviters}`;
    const before = state();
    if (name === 'handOver' || name === 'setInviters') {
      const careful = world.until(call(phone, cat, { now: false }));
      await expect(careful).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value: ['Bob'] });
    }
    await world.settle();
    expect(state()).toBe(before);
    await done(world, call(phone, cat));
    expect(state()).not.toBe(before);
  });
});

test.each(['setRole', 'setInviters', 'handOver'] as const)(
  '%s on the only device of the owner waits for an admission that an online member has yet to deliver',
  async (call) => {
    const world = new Timed();
    const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
    const cat = await world.device('Cat');
    await world.settle();
    const link = await world.until(bob.trip.invite());
    world.network.stall('host-0');
    await world.until(cat.node.accept(link, { as: 'trip' }));
    world.time.after(1_000, 0, () => world.network.unstall('host-0'));
    const calls = {
      setRole: () => ann.trip.setRole(bob.id, 'admin'),
      setInviters: () => ann.trip.setInviters('admins'),
      handOver: () => ann.trip.handOver(bob.id),
    };
    await world.until(calls[call]());
    const everybody = ['Ann: 1', 'Bob: 1', 'Cat: 1'];
    expect(ann.people).toEqual(everybody);
    await world.settle();
    expect([ann.people, bob.people]).toEqual([everybody, everybody]);
  },
);
