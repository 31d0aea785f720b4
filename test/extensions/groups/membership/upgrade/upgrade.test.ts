/** `upgrade()` among whole nodes on a virtual clock. */
import { expect, test } from '@jest/globals';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { firstValueFrom, NEVER } from 'rxjs';
import { implementationOf } from '../../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../../src/extensions/groups/api/group-handle.ts';
import { GroupShell } from '../../../../../src/extensions/groups/core/group-shell.ts';
import { UPGRADE_TEXT } from '../../../../../src/extensions/groups/messages/upgrade-notice.ts';
import { RunningGroups } from '../../../../../src/extensions/groups/lifecycle/running-groups.ts';
import { createNode, withGossip, type Attachment } from '../../../../../src/index.ts';
import { MemoryNetwork } from '../../../../../src/transport/memory-transport.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { done, keeperOf, rolesAt, startAll, stopAll } from '../../roles/ranked.ts';
import { Timed, type Device } from '../../support/timed.ts';
import '../../../../support/cheap-scrypt.ts';
import { foundingUnder } from '../../support/under-v2.ts';

const versionsAt = (...devices: readonly Device[]): number[] => devices.map(({ trip }) => trip.protocolVersion);
const shellOf = ({ trip }: Device): GroupShell => (implementationOf(trip) as GroupHandle).shell;

test('any member upgrades, and the history, edits, read marks, documents and streams go on', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const heard: unknown[] = [];
  cat.trip.messages$.subscribe(({ data }) => heard.push(data));
  const lists = [ann, cat].map(({ trip }) => openDoc(trip).getArray('list'));
  lists[0]!.push(['milk']);
  for (const text of ['one', 'typo', 'oops']) await ann.say(text);
  await done(world, ann.trip.edit(ann.trip.history[1]!.id, 'two'));
  await done(world, cat.trip.markRead());
  await bob.say(UPGRADE_TEXT);
  expect(versionsAt(ann, bob, cat)).toEqual([2, 2, 2]);
  const historyOf = ({ trip }: Device) =>
    trip.history.map(({ isNew: _, reached, ...message }) => ({ ...message, reached: reached?.toSorted() }));
  const before = historyOf(ann);
  const lengths = new Set<number>();
  const lists$ = cat.trip.history$.subscribe(({ length }) => lengths.add(length));

  await done(world, bob.trip.upgrade());
  lists$.unsubscribe();
  expect([versionsAt(ann, bob, cat), [...lengths]]).toEqual([[3, 3, 3], [4]]);
  expect([historyOf(ann), cat.unread]).toEqual([before, [UPGRADE_TEXT]]);
  expect(rolesAt(cat)).toBe('Ann: owner, Bob: member, Cat: member');
  await done(world, ann.trip.takeBack(before[2]!.id));
  lists[1]!.push(['tea']);
  await bob.say('three');
  await done(world, bob.trip.upgrade());
  const dan = await (await world.device('Dan')).join(cat);
  await stopAll(cat);
  await startAll(world, cat);
  for (const one of [ann, bob, cat, dan]) expect(one.texts).toEqual(['one', 'two', UPGRADE_TEXT, 'three']);
  expect(heard).toEqual(['one', 'typo', 'oops', UPGRADE_TEXT, 'three']);
  expect(lists[0]!.toJSON()).toEqual(['milk', 'tea']);
  expect([ann.events, bob.events, dan.events]).toEqual([[], [], []]);
});

test('an app in the group goes on, with the calls of a member who had not followed yet', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const run = async ({ node, trip }: Device) => {
    const list: string[] = [];
    const object = { add: (item: string) => void list.push(item) };
    const shared = withGossip(object, { methods: { add: String }, reset: () => (list.length = 0), adopt: () => [] });
    return { list, app: await world.until(node.run('list', shared, { in: trip })) };
  };
  const atAnn = await run(ann);
  await done(world, atAnn.app.call.add('before'));
  await stopAll(bob);
  await done(world, ann.trip.upgrade());
  await done(world, atAnn.app.call.add('after'));
  // Bob's node fails to follow until its next start.
  const { upgrade: move } = RunningGroups.prototype;
  RunningGroups.prototype.upgrade = () => Promise.resolve();
  try {
    await startAll(world, bob);
    await done(world, (await run(bob)).app.call.add('under v2'));
  } finally {
    RunningGroups.prototype.upgrade = move;
  }
  expect([versionsAt(bob), atAnn.list.toSorted()]).toEqual([[2], ['after', 'before', 'under v2']]);
  await stopAll(bob);
  await startAll(world, bob);
  expect((await run(bob)).list).toEqual(atAnn.list);
});

test('a newcomer gets a file from before the upgrade', async () => {
  const network = new MemoryNetwork();
  const node = (name: string) => {
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-upgrade-'));
    return createNode({
      name,
      dir,
      transports: [network.transport(name)],
      listen: `memory://${name}`,
    });
  };
  const nodes = [foundingUnder(2, await node('Ann')), await node('Bob')] as const;
  const ann = await nodes[0].group<Attachment>('trip');
  await ann.send(await ann.attach(new File(['the tickets'], 'tickets.txt')));
  await ann.upgrade();
  const bob = await nodes[1].accept<Attachment>(await ann.invite());
  expect(await (await bob.file(bob.history[0]!.data).blob()).text()).toBe('the tickets');
  await Promise.all(nodes.map((one) => one.close()));
});

test('two members upgrade apart after the founder has left, and one of them takes over', async () => {
  const world = new Timed(2);
  const [ann, bob, cat, dan] = await world.group('Ann', 'Bob', 'Cat', 'Dan');
  await bob.befriend(cat);
  await bob.befriend(dan);
  await done(world, ann.trip.leave());
  await stopAll(ann, cat, dan);
  await done(world, Promise.all([bob.trip.upgrade(), bob.trip.upgrade(), bob.trip.send('Bob')]));
  await stopAll(bob);
  await startAll(world, cat);
  await done(world, cat.trip.upgrade());
  await cat.say('Cat');
  await startAll(world, bob, dan);
  await done(world, bob.trip.takeOver());
  await done(world, cat.trip.follow(bob.id));
  await done(world, bob.trip.remove(dan.id));
  expect([rolesAt(cat), cat.texts.sort()]).toEqual(['Bob: owner, Cat: member', ['Bob', 'Cat']]);
});

test('a person who was removed under v2 cannot upgrade, and returns only by a new invite', async () => {
  const world = new Timed(2);
  const [ann, bob, mal, eve] = await world.group('Ann', 'Bob', 'Mal', 'Eve');
  await stopAll(eve);
  await done(world, ann.trip.remove(mal.id));
  await expect(world.until(mal.trip.upgrade())).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  // Eve has not heard of her removal.
  await done(world, ann.trip.remove(eve.id));
  await stopAll(ann, bob, mal);
  await startAll(world, eve);
  await done(world, eve.trip.upgrade());
  await startAll(world, ann, bob, mal);
  expect(versionsAt(ann, bob, mal)).toEqual([2, 2, 2]);
  await done(world, bob.trip.upgrade());
  await bob.say('secret');
  expect([ann.texts, mal.texts, eve.texts]).toEqual([['secret'], [], []]);
  for (const out of [mal, eve]) expect(shellOf(out).secrets).not.toContainEqual(shellOf(ann).secrets[0]);
  await mal.join(ann);
  expect([mal.texts, versionsAt(mal)]).toEqual([['secret'], [3]]);
});

test('members who only meet at a keeper follow, also past a new key', async () => {
  const world = new Timed(2);
  const [ann, bob, mal, eve] = await world.group('Ann', 'Bob', 'Mal', 'Eve');
  await keeperOf(world, ann, bob);
  await done(world, ann.trip.remove(eve.id));
  await stopAll(ann, mal, eve);
  await bob.say('before');
  await stopAll(bob);
  await startAll(world, ann);
  await done(world, ann.trip.upgrade());
  await done(world, ann.trip.remove(mal.id));
  await ann.say('after');
  await stopAll(ann);
  await startAll(world, bob);
  expect([bob.texts, rolesAt(bob)]).toEqual([['before', 'after'], 'Ann: owner, Bob: member']);
  await bob.say('answer');
  await stopAll(bob);
  await startAll(world, ann);
  expect(ann.texts).toEqual(['before', 'after', 'answer']);
});

test('links from before the upgrade work, and can be withdrawn', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const plain = await world.until(ann.trip.invite());
  const forAny = await world.until(ann.trip.invite({ anyMember: true, people: 2 }));
  await done(world, bob.trip.upgrade());
  await done(world, (await world.device('Cat')).node.accept(plain));
  await stopAll(ann);
  await done(world, (await world.device('Dan')).node.accept(forAny));
  await startAll(world, ann);
  await done(world, ann.trip.uninvite(forAny));
  await expect(world.until((await world.device('Eve')).node.accept(forAny))).rejects.toThrow('taken back');
  expect(bob.people).toEqual(['Ann: 1', 'Bob: 1', 'Cat: 1', 'Dan: 1']);
});

test('a backup from before the upgrade restores after everybody has moved, unless it was revoked', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.say('before');
  const revoked = await bob.node.me.backup();
  const { id } = bob.node.me.backups[0]!;
  await world.settle();
  const backup = await bob.node.me.backup();
  await done(world, ann.trip.upgrade());
  await done(world, bob.node.me.revoke(id));
  await ann.say('after');
  await stopAll(ann, bob);
  await startAll(world, ann);
  const [restored, thief] = [await world.device('Bob', { backup }), await world.device('Bob', { backup: revoked })];
  await world.settle();
  await restored.say('back');
  for (const one of [restored, ann]) expect(one.texts).toEqual(['before', 'after', 'back']);
  expect([versionsAt(restored), thief.texts]).toEqual([[3], ['before']]);
});

test('a backup from before the upgrade restores through a keeper alone', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await keeperOf(world, ann, bob);
  await ann.say('before');
  const backup = await bob.node.me.backup();
  await world.settle();
  await done(world, ann.trip.upgrade());
  await ann.say('after');
  await stopAll(ann, bob);
  const restored = await world.device('Bob', { backup });
  await world.settle();
  expect([restored.texts, versionsAt(restored)]).toEqual([['before', 'after'], [3]]);
  await restored.say('back');
  await stopAll(restored);
  await startAll(world, ann);
  expect([ann.texts, rolesAt(ann)]).toEqual([['before', 'after', 'back'], 'Ann: owner, Bob: member']);
});

test('a map entry that only a keeper has reaches a member who upgrades before reading it', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await keeperOf(world, ann, bob);
  await stopAll(bob);
  await done(
    world,
    shellOf(ann).command((core) => core.map.put({ kept: 1 })),
  );
  await stopAll(ann);
  await bob.start();
  await done(world, bob.trip.upgrade());
  expect(shellOf(bob).core.map.values.get('kept')).toBe(1);
});

test("the group's map goes on, also for a member who was away and for a newcomer", async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const put = (device: Device, values: Readonly<Record<string, unknown>>) =>
    done(
      world,
      shellOf(device).command((core) => core.map.put(values)),
    );
  await put(ann, { stays: 1, changed: 1, deleted: 1 });
  await stopAll(ann);
  await put(bob, { unheard: 1 });
  await stopAll(bob);
  await startAll(world, ann);
  await done(world, ann.trip.upgrade());
  await put(ann, { changed: 2, deleted: null });
  await startAll(world, bob);
  const cat = await (await world.device('Cat')).join(bob);
  await stopAll(ann);
  await startAll(world, ann);
  for (const one of [ann, bob, cat]) {
    const values = ['stays', 'changed', 'deleted', 'unheard'].map(
      (key) => shellOf(one).core.map.values.get(key) ?? null,
    );
    expect([values, versionsAt(one)]).toEqual([[1, 2, null, 1], [3]]);
  }
});

test('the other devices of a person follow, and a backup from afterwards restores', async () => {
  const world = new Timed(2);
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await stopAll(phone, bob);
  await done(world, laptop.trip.upgrade());
  await laptop.say('after');
  const restored = await world.device('Ann', { backup: await laptop.node.me.backup() });
  await startAll(world, phone);
  for (const one of [phone, restored])
    expect([one.texts, one.node.groups, rolesAt(one)]).toEqual([['after'], ['trip'], 'Ann: owner, Bob: member']);
});

test('a node that ends in the middle of an upgrade finishes it at its next start', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.say('before');
  await stopAll(bob);
  const { adopt } = GroupShell.prototype;
  const begun = new Promise<void>((resolve) => {
    GroupShell.prototype.adopt = () => {
      resolve();
      return firstValueFrom(NEVER);
    };
  });
  void ann.trip.upgrade().catch(() => undefined);
  await world.until(begun);
  GroupShell.prototype.adopt = adopt;
  await stopAll(ann);
  await startAll(world, ann, bob);
  await ann.say('after');
  expect([bob.texts, versionsAt(ann, bob)]).toEqual([
    ['before', 'after'],
    [3, 3],
  ]);
});

test('a device that has used up its statements upgrades, and then invites, removes and leaves unheard', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await bob.befriend(ann);
  await stopAll(bob, cat);
  await world.until(
    shellOf(ann).command(({ members, membership }) => {
      for (let i = 0; members.removalsLeft > 1; i += 1) {
        const device = i.toString(16).padStart(64, 'a') as Device['id'];
        if (members.mayAdd()) membership.publish(members.admit(device, false, 'Guest'));
        membership.publish(members.revoke(members.grants.find((one) => one.device === device)?.id ?? device.slice(32)));
      }
    }),
  );
  await expect(world.until(ann.trip.remove(cat.id))).rejects.toMatchObject({ value: 'no-removals-left' });
  expect(shellOf(ann).members.mayAdd()).toBe(false);
  await done(world, ann.trip.upgrade());
  const dan = await (await world.device('Dan')).join(ann);
  await done(world, ann.trip.remove(cat.id));
  await stopAll(dan);
  await done(world, ann.trip.leave());
  await stopAll(ann);
  await startAll(world, ann, bob);
  expect([bob.people, versionsAt(bob)]).toEqual([['Bob: 1', 'Dan: 1'], [3]]);
});

test('a newcomer is told of a member who has missed the upgrade, and an invite link makes that member follow', async () => {
  const world = new Timed(2);
  const [ann, bob, dan] = await world.group('Ann', 'Bob', 'Dan');
  await stopAll(bob);
  await done(world, ann.trip.upgrade());
  const cat = await (await world.device('Cat')).join(ann);
  await done(world, ann.trip.leave({ successor: cat.id }));
  await stopAll(ann, dan);
  await startAll(world, bob);
  await bob.say('one');
  await cat.say('two');
  expect([versionsAt(bob), bob.texts, cat.texts]).toEqual([[2], ['one'], ['two']]);
  expect([cat.events, dan.events]).toMatchObject([[{ name: 'not-upgraded', person: bob.id }], []]);

  await bob.join(cat);
  expect([versionsAt(bob), cat.people]).toEqual([[3], ['Bob: 1', 'Cat: 1', 'Dan: 1']]);
  for (const one of [bob, cat]) expect(one.texts.toSorted()).toEqual(['one', 'two']);
  await stopAll(cat);
  await startAll(world, cat);
  expect(cat.eventNames).toEqual(['not-upgraded']);
});

test('the upgrade notice evicts no message from a full log, also after a restart', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const limit = (one: Device) => world.until(one.open({ retention: { messages: 3 } }));
  for (const one of [ann, bob]) await limit(one);
  await stopAll(cat);
  for (const text of ['a', 'b', 'c']) await ann.say(text);
  await done(world, bob.trip.upgrade());
  await stopAll(ann);
  await startAll(world, ann, cat);
  await limit(ann);
  for (const one of [ann, bob, cat]) expect(one.texts).toEqual(['a', 'b', 'c']);
  for (const text of ['d', 'e', 'f', 'g']) await bob.say(text);
  for (const one of [ann, bob]) expect(one.texts).toHaveLength(3);
});

test('a removal that drops only the upgrade notice reports no revoked message', async () => {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await stopAll(ann);
  await done(world, cat.trip.upgrade());
  await stopAll(bob, cat);
  await startAll(world, ann);
  await done(world, ann.trip.remove(cat.id, { force: true }));
  await startAll(world, bob);
  expect([bob.people, bob.events]).toEqual([['Ann: 1', 'Bob: 1'], []]);
});

test('a newcomer is not told that a former member who joins again has missed the upgrade', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  await done(world, ann.trip.remove(bob.id));
  await done(world, ann.trip.upgrade());
  const cat = await (await world.device('Cat')).join(ann);
  await bob.join(ann);
  expect([cat.people, cat.events]).toEqual([['Ann: 1', 'Bob: 1', 'Cat: 1'], []]);
});

test('a newcomer is not told of a member whose message arrived after the upgrade, but whose profile did not', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  // Friends subscribe to each other in the new topic at once.
  await ann.meet(bob);
  const upgraded = bob.trip.upgrade();
  while (ann.trip.protocolVersion < 3) await world.settle(10);
  await world.until(ann.trip.send('one'));
  await world.until(ann.stop());
  await done(world, upgraded);
  expect(shellOf(bob).members.isBehind?.(ann.id)).toBe(true);
  const cat = await (await world.device('Cat')).join(bob);
  await stopAll(cat);
  await startAll(world, cat);
  expect([cat.texts, cat.events]).toEqual([['one'], []]);
});
