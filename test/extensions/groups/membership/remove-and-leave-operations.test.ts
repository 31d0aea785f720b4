/** Removing and leaving end all access. */
import { describe, expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import { GROUPS } from '../../../../src/extensions/groups/invites/group-registry-agent.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { FILE, type GroupShell } from '../../../../src/extensions/groups/core/group-shell.ts';
import { bodyOf } from '../../../../src/extensions/groups/keys/keyring.ts';
import { DEFAULT_NODE_LIMITS } from '../../../../src/base/limits.ts';
import type { AnyLevel } from '../../../../src/store/database/abstract-level-operations.ts';
import { openStore } from '../../../../src/store/open-store.ts';
import { Timed, type Device } from '../support/timed.ts';

const secretsOf = ({ trip }: Device): string => (implementationOf(trip) as GroupHandle).shell.members.secrets.join();
/** The groups whose data a stopped device still has, left ones included. */
const savedGroupsOf = async (device: Device): Promise<number> => {
  await device.stop();
  const store = await openStore({ level: device.store as AnyLevel }, DEFAULT_NODE_LIMITS, () => 0, {});
  const names = [...(await store.readAgent(GROUPS))!.saved.keys()].filter((key) => /^(group|farewell)\//.test(key));
  await store.close();
  return names.length;
};

test.each([2, 3] as const)(
  'a member who gets the next key of a v%i group from a keeper does not hand it to the removed member',
  async (groupProtocol) => {
    const world = new Timed(groupProtocol);
    const [ann, mal] = await world.group('Ann', 'Mal');
    const bob = await (await world.device('Bob')).join(ann);
    const keeper = await world.device('Keeper', { storeForFriends: true });
    for (const one of [ann, bob, mal]) await one.befriend(keeper);
    await world.settle();
    for (const one of [bob, mal]) await one.stop();
    await world.until(ann.trip.remove(mal.id, { force: true }));
    await ann.say('without Mal');
    await ann.stop();
    await mal.start();
    await world.settle();
    await bob.start();
    await world.settle();
    await bob.say('good');
    expect([bob.texts, mal.texts]).toEqual([['without Mal', 'good'], []]);
  },
);

test('a removal ends a backup that the person has restored before', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const backup = await bob.node.me.backup();
  await world.device('Bob', { backup });
  await world.settle();
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 2']);
  await world.until(ann.trip.remove(bob.id));
  await ann.say('without Bob');
  const third = await world.device('Bob', { backup });
  await world.settle();
  expect([ann.people, third.texts, third.eventNames]).toEqual([['Ann: 1'], [], ['removed']]);
});

test('a device that was off counts as its owner, and is removed with them', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  const laptop = await world.device('Bob');
  const phone = await laptop.link();
  await phone.stop();
  await laptop.join(ann);
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 2']);
  await world.until(ann.trip.remove(laptop.id));
  await phone.start();
  await ann.say('without Bob');
  expect([ann.people, laptop.texts, (await phone.open()).history]).toEqual([['Ann: 1'], [], []]);
});

test('a device that was removed from one group is not let in again by its sibling', async () => {
  const world = new Timed();
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await world.until(laptop.trip.remove(phone.id));
  await world.settle();
  await ann.say('not for the phone');
  expect([ann.people, phone.texts]).toEqual([['Ann: 1', 'Bob: 1'], []]);
});

test('a new invite brings back all devices of a removed person, as one person', async () => {
  const world = new Timed();
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await world.until(ann.trip.remove(laptop.id));
  await world.settle();
  await phone.join(ann);
  await ann.say('welcome back');
  expect([ann.people, laptop.texts]).toEqual([['Ann: 1', 'Bob: 2'], ['welcome back']]);
});

test('a member who is removed for the second time, by somebody else, is told again', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await world.until(ann.trip.remove(bob.id));
  await world.settle();
  await bob.join(cat);
  await world.until(cat.trip.remove(bob.id));
  await world.settle();
  expect(bob.eventNames).toEqual(['removed', 'removed']);
});

test('a removal names the absent members who may not invite, and without force changes nothing', async () => {
  const world = new Timed();
  const [ann, bob, cat, dan] = await world.group('Ann', 'Bob', 'Cat', 'Dan');
  await world.until(ann.trip.setRole(dan.id, 'admin'));
  await world.until(ann.trip.setInviters('admins'));
  for (const one of [bob, cat, dan]) await one.stop();
  await world.settle();
  const refusal = { code: 'HEARSAY_UNREACHABLE', value: ['Cat'] };
  await expect(world.until(ann.trip.remove(bob.id))).rejects.toMatchObject(refusal);
  expect([ann.people.length, ann.events]).toEqual([4, []]);
  await world.until(ann.trip.remove(bob.id, { force: true }));
  expect([ann.people.length, ann.events]).toMatchObject([3, [{ name: 'unheard', person: bob.id }]]);
});

test('a removal that undoes another one is reported, leaks nothing, and is repeated', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const mal = await (await world.device('Mal')).join(bob);
  await ann.stop();
  await world.until(bob.trip.remove(mal.id));
  await bob.say('Mal is gone');
  await cat.say('good');
  for (const one of [bob, cat, mal]) await one.stop();
  await ann.start();
  await world.until(ann.trip.remove(bob.id));
  for (const one of [cat, mal]) await one.start();
  await world.settle();
  await cat.say('still gone');
  expect(cat.events).toMatchObject([{ name: 'removal-undone', person: mal.id }]);
  expect([cat.people, cat.texts, mal.texts]).toEqual([['Ann: 1', 'Cat: 1'], ['Mal is gone', 'good', 'still gone'], []]);
});

test('a removed member cannot have others removed by signing removals too late', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const dan = await (await world.device('Dan')).join(bob);
  for (const one of [bob, dan]) await one.stop();
  await world.until(ann.trip.remove(bob.id));
  await ann.stop();
  await bob.start();
  await world.until(bob.trip.remove(dan.id));
  await ann.start();
  await world.settle();
  await dan.start();
  await ann.say('for Dan');
  expect([ann.people, dan.texts]).toEqual([['Ann: 1', 'Dan: 1'], ['for Dan']]);
});

test('leaving rotates the key, once', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await world.until(bob.trip.leave());
  await world.settle();
  const secrets = secretsOf(ann);
  await ann.say('hello');
  expect([secrets === '', secretsOf(ann), secretsOf(cat), cat.texts]).toEqual([false, secrets, secrets, ['hello']]);
});

test('a group that was left stays away, also for a backup from before', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const backup = await bob.node.me.backup();
  await world.until(bob.trip.leave());
  await bob.stop();
  await bob.start();
  const restored = await world.device('Bob', { backup });
  await ann.say('without Bob');
  expect([bob.node.groups, restored.node.groups, restored.texts, ann.people]).toEqual([[], [], [], ['Ann: 1']]);
});

test('leaving everywhere ends a device that is off, which then forgets the group', async () => {
  const world = new Timed();
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await phone.stop();
  await world.until(laptop.trip.leave({ everywhere: true }));
  await phone.start();
  await ann.say('without Bob');
  expect([ann.people, phone.node.groups, phone.node.me.hidden]).toEqual([['Ann: 1'], [], []]);
});

test('a goodbye and the last messages wait for a member, across a restart, and are deleted then', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await bob.stop();
  await ann.say('goodbye');
  await world.until(ann.trip.leave());
  expect(ann.node.groups).toEqual([]);
  expect(await savedGroupsOf(ann)).toBe(1);
  await ann.start();
  await bob.start();
  await world.settle();
  expect([bob.people, bob.texts, ann.node.groups]).toEqual([['Bob: 1'], ['goodbye'], []]);
  expect(await savedGroupsOf(ann)).toBe(0);
});

describe('the last messages of a device that has left reach a member', () => {
  /** Ann writes a message and makes a backup. She restores it while her first device and Bob are offline. */
  async function restoredAlone(world: Timed): Promise<readonly [restored: Device, bob: Device]> {
    const [ann, bob] = await world.group('Ann', 'Bob');
    await ann.say('first');
    const backup = await ann.node.me.backup();
    for (const one of [ann, bob]) await one.stop();
    return [await world.device('Ann', { backup }), bob];
  }

  test.each([
    [3, false],
    [3, true],
    [2, true],
  ] as const)('who gets its grant together with its goodbye (v%i, everywhere: %s)', async (protocol, everywhere) => {
    const world = new Timed(protocol);
    const [restored, bob] = await restoredAlone(world);
    await world.until(restored.trip.takeBack(restored.trip.history[0]!.id));
    await restored.say('last');
    await world.until(restored.trip.leave({ force: true, everywhere }));
    await bob.start();
    await world.settle();
    expect(bob.texts).toEqual(['last']);
    expect(await savedGroupsOf(restored)).toBe(0);
  });

  test('who has upgraded the group meanwhile', async () => {
    const world = new Timed(2);
    const [restored, bob] = await restoredAlone(world);
    await restored.say('last');
    await world.until(restored.trip.leave());
    await restored.stop();
    await bob.start();
    await world.until(bob.trip.upgrade());
    await world.settle();
    await restored.start();
    await world.settle(120_000);
    expect(bob.texts).toEqual(['first', 'last']);
  });

  test('who has rotated the group key meanwhile', async () => {
    const world = new Timed();
    const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
    const backup = await bob.node.me.backup();
    for (const one of [bob, cat]) await one.stop();
    await world.until(ann.trip.remove(cat.id));
    await ann.stop();
    const restored = await world.device('Bob', { backup });
    await restored.say('last');
    await world.until(restored.trip.leave({ everywhere: true }));
    await ann.start();
    await world.settle();
    expect([ann.people, ann.texts]).toEqual([['Ann: 1'], ['last']]);
  });

  test('who got the goodbye on an earlier link', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    await ann.stop();
    await bob.say('last');
    await world.until(bob.trip.leave());
    await ann.start();
    await world.until(firstValueFrom(ann.trip.people$.pipe(filter(({ length }) => length === 1))));
    await bob.stop();
    await ann.stop();
    await ann.start();
    expect(ann.texts).toEqual([]);
    await bob.start();
    await world.settle();
    expect(ann.texts).toEqual(['last']);
  });

  test('who missed that it was invited again', async () => {
    const world = new Timed();
    const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
    await world.until(ann.trip.remove(bob.id));
    await world.settle();
    await cat.stop();
    await bob.join(ann);
    await ann.stop();
    await bob.say('last');
    await world.until(bob.trip.leave());
    await cat.start();
    await world.settle(120_000);
    expect(cat.texts).toEqual(['last']);
  });

  test('who missed that it joined by an any-member link', async () => {
    const world = new Timed();
    const [ann, cat] = await world.group('Ann', 'Cat');
    await cat.stop();
    const bob = await (await world.device('Bob')).join(ann, { anyMember: true });
    await ann.stop();
    await bob.say('last');
    await world.until(bob.trip.leave());
    await cat.start();
    await world.settle(120_000);
    expect(cat.texts).toEqual(['last']);
  });
});

test('a device that was restored after its person was removed is told that it is not a member', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const backup = await bob.node.me.backup();
  await bob.stop();
  await world.until(ann.trip.upgrade());
  await world.until(ann.trip.remove(bob.id));
  const restored = await world.device('Bob', { backup });
  await world.settle();
  await expect(world.until(restored.trip.send('late'))).rejects.toMatchObject({
    code: 'HEARSAY_NOT_A_MEMBER',
    value: 'not-a-member',
  });
});

test('somebody whose goodbye has not arrived can accept a new invite, and stays in', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.stop();
  await world.until(bob.trip.leave());
  await ann.start();
  await bob.join(ann);
  await bob.say('back');
  expect([ann.people, ann.texts]).toEqual([['Ann: 1', 'Bob: 1'], ['back']]);
});

test('somebody who left, and is invited by a member who has not heard of it, gets a new grant and new numbers', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await cat.stop();
  await bob.say('before');
  await world.until(bob.trip.leave());
  await ann.stop();
  await cat.start();
  await bob.join(cat);
  await bob.say('back');
  await ann.start();
  await world.settle();
  for (const { people, texts } of [ann, bob, cat])
    expect([people, texts]).toEqual([
      ['Ann: 1', 'Bob: 1', 'Cat: 1'],
      ['before', 'back'],
    ]);
});

test.each([false, true])('a removed member who returns reuses no deleted number (left between: %s)', async (leaves) => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await ann.stop();
  await bob.say('unseen');
  for (const one of [bob, cat]) await one.stop();
  await ann.start();
  await world.until(ann.trip.remove(bob.id));
  await bob.start();
  await world.settle();
  if (leaves) await world.until(bob.trip.leave());
  await bob.join(ann);
  await bob.say('back');
  expect(bob.trip.history.at(-1)!.reached).toEqual([ann.id]);
  await cat.start();
  await world.settle();
  for (const { texts } of [ann, bob, cat]) expect(texts).toEqual(['unseen', 'back']);
  expect(cat.eventNames).toEqual([]);
});

test('a goodbye also ends a grant that its device had not seen yet', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await bob.stop();
  await world.until(ann.trip.remove(bob.id));
  const link = await ann.trip.invite();
  await ann.stop();
  await bob.start();
  await ann.start();
  // Bob asks for the new grant himself, and leaves before the log has come.
  const accepted = bob.node.accept(link).catch(() => undefined);
  await world.until(firstValueFrom(ann.trip.people$.pipe(filter(({ length }) => length === 2))));
  await ann.stop();
  await world.until(accepted);
  await world.until(bob.trip.leave());
  await ann.start();
  await world.settle();
  expect([ann.people, bob.node.groups]).toEqual([['Ann: 1'], []]);
});

test('somebody who was removed and invited again can leave, with their last words', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await world.until(ann.trip.remove(bob.id));
  await world.settle();
  await bob.join(ann);
  await ann.stop();
  await bob.say('goodbye');
  await world.until(bob.trip.leave());
  await ann.start();
  await world.settle();
  expect([ann.people, ann.texts]).toEqual([['Ann: 1'], ['goodbye']]);
});

test('leaving everywhere in v2 refuses while others may have more of a sibling', async () => {
  const world = new Timed(2);
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  for (const one of [ann, phone]) await one.stop();
  await world.settle();
  const leaving = world.until(laptop.trip.leave({ everywhere: true }));
  await expect(leaving).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value: ['Ann'] });
  expect([laptop.node.groups, laptop.people]).toEqual([['trip'], ['Ann: 1', 'Bob: 2']]);
});

test('a goodbye outlasts the store at a keeper that nobody visits', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const keeper = await world.device('Keeper', { storeForFriends: true });
  for (const one of [ann, bob]) await one.befriend(keeper);
  await world.settle();
  await ann.stop();
  await world.until(bob.trip.leave());
  await world.settle();
  expect(await savedGroupsOf(bob)).toBe(1);
  await keeper.stop();
  await world.settle(60 * 86_400_000);
  await keeper.start({ storeForFriends: true });
  await world.settle();
  await ann.start();
  await world.settle();
  expect(ann.people).toEqual(['Ann: 1']);
});

test('leaving everywhere is refused on a device that has left or was removed, while another one is in', async () => {
  const world = new Timed();
  const [ann, laptop] = await world.group('Ann', 'Bob');
  const [phone, tablet] = [await laptop.link(), await laptop.link()];
  await world.until(laptop.trip.remove(tablet.id));
  await world.until(phone.trip.leave());
  await world.settle();
  for (const { trip } of [phone, tablet])
    await expect(trip.leave({ everywhere: true })).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  expect([ann.people, tablet.node.me.hidden]).toEqual([['Ann: 1', 'Bob: 1'], ['trip']]);
});

test('leaving with a successor is refused during and after a leave that named none', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const leaving = ann.trip.leave();
  const refused = { code: 'HEARSAY_NOT_A_MEMBER' };
  await expect(world.until(ann.trip.leave({ successor: bob.id }))).rejects.toMatchObject(refused);
  await world.until(leaving);
  await expect(world.until(ann.trip.leave({ successor: bob.id }))).rejects.toMatchObject(refused);
});

test('leaving with a successor can be repeated with the same one or with none, but not with another', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const calls = [bob.id, bob.id, null, cat.id].map((successor) => ann.trip.leave({ successor }));
  const results = await world.until(Promise.allSettled(calls));
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'fulfilled', 'rejected']);
  expect(cat.trip.people.find(({ role }) => role === 'owner')?.id).toBe(bob.id);
});

test('a group that the app makes right after leaving does not fail with the one that was left', async () => {
  const world = new Timed();
  const [, laptop] = await world.group('Ann', 'Bob');
  await laptop.link();
  // A new name opens every group, as a change of the user's devices does.
  const [leaving, renaming] = [laptop.trip.leave(), laptop.node.rename('Rob')];
  const [made] = await world.until(Promise.all([leaving.then(() => laptop.node.group('trip')), renaming]));
  expect(made.people.map(({ name }) => name)).toEqual(['Rob']);
});

test('text in the place of a flag is refused, and does not count as a yes', async () => {
  const [ann] = await new Timed().group('Ann');
  for (const ephemeral of ['false', null] as never[])
    await expect(ann.trip.send('hi', { ephemeral })).rejects.toMatchObject({ field: 'ephemeral' });
  await expect(ann.trip.invite({ device: 'false' as never })).rejects.toMatchObject({ field: 'device' });
  await expect(ann.trip.mute(ann.id, 'false' as never)).rejects.toMatchObject({ field: 'on' });
  await expect(ann.node.me.remove(ann.id, { revoke: 'false' as never })).rejects.toMatchObject({ field: 'revoke' });
  expect(ann.texts).toEqual([]);
});

test('a device that was off hides a private group that its sibling left everywhere, until it leaves, too', async () => {
  const world = new Timed();
  const [laptop] = await world.group('Ann');
  const phone = await laptop.link();
  await phone.stop();
  await world.until(laptop.trip.leave({ everywhere: true }));
  await phone.start();
  await world.settle();
  expect([laptop.node.groups, phone.node.groups, phone.node.me.hidden]).toEqual([[], [], ['trip']]);
  await world.until(phone.trip.leave());
  await world.settle();
  expect([laptop.node.groups, phone.node.groups, phone.node.me.hidden]).toEqual([[], [], []]);
});

describe.each([2, 3] as const)('in v%i, a member who was away, and is no friend of the keeper,', (groupProtocol) => {
  /** Only Ann is a friend of the keeper, and she has written while the others were off. */
  async function away<Names extends readonly string[]>(...names: Names) {
    const world = new Timed(groupProtocol);
    const [ann, ...others] = await world.group('Ann', ...names);
    await ann.befriend(await world.device('Keeper', { storeForFriends: true }));
    await ann.say('hello');
    for (const one of others) await one.stop();
    await ann.say('last words');
    return { world, ann, others };
  }

  test.each([[['Bob']], [['Bob', 'Cat']]])('gets the last message of its friend who left %j behind', async (names) => {
    const { world, ann, others } = await away(...names);
    await world.until(ann.trip.leave());
    await world.settle();
    await ann.stop();
    for (const one of others) {
      await one.start();
      await world.settle();
      expect([one.texts, one.people.length, one.trip.keepers]).toEqual([['hello', 'last words'], names.length, []]);
      await one.stop();
    }
  });

  test('gets the messages from before and after a removal, which its friend signed and then left', async () => {
    const { world, ann, others } = await away('Bob', 'Cat', 'Dan');
    const [bob, cat] = others;
    await world.until(ann.trip.remove(cat.id, { force: true }));
    await ann.say('without Cat');
    await world.until(ann.trip.leave());
    await world.settle();
    await ann.stop();
    await bob.start();
    await world.settle();
    expect(bob.texts).toEqual(['hello', 'last words', 'without Cat']);
    expect(bob.people).toEqual(['Bob: 1', 'Dan: 1']);
  });

  test('reads on after a restart between the goodbye and the last message', async () => {
    const { world, ann, others } = await away('Bob');
    const [bob] = others;
    await world.until(ann.trip.leave());
    await world.settle();
    await ann.stop();
    await bob.start();
    await world.until(firstValueFrom(bob.trip.people$.pipe(filter((people) => people.length === 1))));
    await bob.stop();
    expect(bob.texts).toEqual(['hello']);
    await bob.start();
    await world.settle();
    expect(bob.texts).toEqual(['hello', 'last words']);
  });

  if (groupProtocol === 3)
    test('learns of a demotion by its friend who then left', async () => {
      const { world, ann, others } = await away('Bob', 'Cat');
      const [bob, cat] = others;
      await world.until(ann.trip.setRole(cat.id, 'reader', { force: true }));
      await world.settle();
      await world.until(ann.trip.leave({ force: true, successor: bob.id }));
      await world.settle();
      await ann.stop();
      await bob.start();
      await world.settle();
      expect(bob.trip.people.map(({ name, role }) => `${name}: ${role}`).sort()).toEqual(['Bob: owner', 'Cat: reader']);
    });
});

describe.each<[string, (ann: Device, bob: Device) => Promise<void>]>([
  ['a removal', (ann, bob) => ann.trip.remove(bob.id)],
  ['a demotion to reader', (ann, bob) => ann.trip.setRole(bob.id, 'reader')],
])('%s', (_, restrict) => {
  test('keeps a message that its target has sent just before', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    await world.until(bob.trip.send('just in time').then(() => restrict(ann, bob)));
    await world.settle();
    expect([ann.texts, bob.texts]).toEqual([['just in time'], ['just in time']]);
  });

  test('goes ahead after 2 s if its target does not answer', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob', 'Cat');
    await world.settle();
    (implementationOf(bob.trip) as GroupHandle).shell.receivedUnicast = (_from, _mark, _payload, answer) => answer();
    let isDone = false;
    void restrict(ann, bob).then(() => (isDone = true));
    await world.settle(2_500);
    expect([isDone, ann.events]).toEqual([true, []]);
  });
});

test.each([2, 3] as const)('in v%i, uninvite() ends the links for any member of all own devices', async (version) => {
  const world = new Timed(version);
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await phone.stop();
  const links = [laptop, bob].map(({ trip }) => trip.invite({ anyMember: true, people: 3 }));
  const [hers, his] = await world.until(Promise.all(links));
  await phone.start();
  await world.until(phone.trip.uninvite());
  await world.settle();
  expect([laptop.trip.placesLeft(hers!), bob.trip.placesLeft(his!)]).toEqual([0, 3]);
  await expect(world.until((await world.device('Cat')).node.accept(hers!))).rejects.toThrow('taken back');
});

test('a device whose removal only a secret has announced cannot ask for files', async () => {
  const world = new Timed();
  const [ann, bob, mal] = await world.group('Ann', 'Bob', 'Mal');
  const shellOf = ({ trip }: Device): GroupShell => (implementationOf(trip) as GroupHandle).shell;
  for (const one of [bob, mal]) await one.stop();
  await world.until(ann.trip.remove(mal.id));
  const secrets = shellOf(ann).statements.filter((one) => (bodyOf(one) as { type: string }).type === 'secret');
  await ann.stop();
  await bob.start();
  await world.until(shellOf(bob).command((core) => core.membership.merge(secrets)));
  const served: string[] = [];
  shellOf(bob).files = { asked: (from) => void served.push(from) };
  for (const { id } of [ann, mal]) shellOf(bob).receivedUnicast(id, FILE, new Uint8Array(0), () => undefined);
  expect([bob.people.length, served]).toEqual([3, [ann.id]]);
});
