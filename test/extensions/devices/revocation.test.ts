/** `me.remove` and `me.revoke` end access everywhere, or say where they could not. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import { RunningGroups } from '../../../src/extensions/groups/lifecycle/running-groups.ts';
import { Timed, type Device } from '../groups/support/timed.ts';
import '../../support/cheap-scrypt.ts';

afterEach(() => void jest.restoreAllMocks());

test('a group that the app has closed is covered', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  await world.until(laptop.trip.close());
  expect(await world.until(laptop.node.me.remove(phone.id))).toEqual([]);
  await world.settle();
  await bob.say('after');
  expect([bob.people, phone.texts]).toEqual([['Ann: 1', 'Bob: 1'], []]);
});

test('an absent member does not delay the removal, and follows on her return', async () => {
  const world = new Timed();
  const [laptop, , cat] = await world.group('Ann', 'Bob', 'Cat');
  const phone = await laptop.link();
  for (const one of [phone, cat]) await one.stop();
  await world.settle();
  expect(await world.until(laptop.node.me.remove(phone.id))).toEqual([]);
  expect(laptop.node.me.devices).toHaveLength(1);
  await cat.start();
  await world.settle();
  expect(cat.people.toSorted()).toEqual(['Ann: 1', 'Bob: 1', 'Cat: 1']);
});

test('a group that this device has left is reported, and the inviter removes the lost device there', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  await world.until(laptop.trip.leave());
  await world.settle();
  expect(await world.until(laptop.node.me.remove(phone.id))).toEqual([
    { group: 'trip', friends: [], devices: [phone.id], reason: 'not-in-group' },
  ]);
  await world.settle();
  await bob.say('after');
  expect([bob.people, phone.texts]).toEqual([['Bob: 1'], []]);
});

test('the inviter of a group that this device has left hears of the loss after both have restarted', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  await world.until(laptop.trip.leave());
  await world.settle();
  for (const device of [bob, phone]) await device.stop();
  await world.until(laptop.node.me.remove(phone.id));
  await laptop.stop();
  for (const device of [laptop, bob]) await device.start();
  await world.settle();
  expect([bob.people, bob.node.pals.targets(), laptop.node.peers]).toEqual([['Bob: 1'], [], []]);
});

test('a friend without the right to remove the lost device raises an event', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  await laptop.meet(bob);
  const phone = await laptop.link();
  await world.until(laptop.trip.leave());
  await world.settle();
  await world.until(laptop.node.me.remove(phone.id));
  await world.settle();
  expect(bob.events).toMatchObject([{ name: 'lost-device', person: laptop.id }]);
});

test('a friend who hears of the loss first does not end the backup by which the owner returns', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const backup = await laptop.node.me.backup();
  await laptop.stop();
  await world.until(bob.trip.close());
  const next = await world.device('Ann', { backup });
  await world.until(next.node.me.remove(laptop.id));
  await world.settle();
  await bob.open();
  await bob.say('welcome back');
  expect([bob.people, next.texts]).toEqual([['Ann: 1', 'Bob: 1'], ['welcome back']]);
});

test('a device that only the lost one vouches for goes with it', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  await laptop.stop();
  const tablet = await phone.link();
  for (const one of [phone, tablet]) await one.stop();
  await laptop.start();
  await world.settle();
  expect(await world.until(laptop.node.me.remove(phone.id))).toEqual([]);
  await world.settle();
  await tablet.start();
  await bob.say('after');
  expect([bob.people, tablet.texts]).toEqual([['Ann: 1', 'Bob: 1'], []]);
});

test('another device lists an unused backup and revokes it', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  const backup = await laptop.node.me.backup();
  await world.settle();
  const [listed] = phone.node.me.backups;
  expect(listed).toEqual({ id: expect.any(String), device: expect.any(String), atMs: laptop.node.me.backedUpMs });
  expect(await world.until(phone.node.me.revoke(listed!.id))).toEqual([]);
  await bob.say('after');
  const restored = await world.device('Ann', { backup });
  await world.settle();
  expect([restored.texts, restored.eventNames, bob.people]).toEqual([[], ['removed'], ['Ann: 2', 'Bob: 1']]);
  expect([laptop.node.me.backups, laptop.node.me.backedUpMs]).toEqual([[], undefined]);
  await expect(phone.node.me.revoke(listed!.id)).rejects.toMatchObject({ code: 'HEARSAY_BAD_BACKUP' });
});

test('removing a restored device ends the backup that it began with, and no other', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const [first, second] = [await laptop.node.me.backup(), await laptop.node.me.backup()];
  const thief = await world.device('Ann', { backup: first });
  await world.settle();
  await world.until(laptop.node.me.remove(thief.id));
  await bob.say('after');
  const [again, other] = [await world.device('Ann', { backup: first }), await world.device('Ann', { backup: second })];
  await world.settle();
  expect([again.texts, other.texts, laptop.node.me.backups.length]).toEqual([[], ['after'], 1]);
});

test('saving a backup throws out no device that an earlier one has made', async () => {
  const world = new Timed();
  const [bob, old] = await world.group('Bob', 'Ann');
  const backup = await old.node.me.backup();
  for (const one of [old, bob]) await one.stop();
  const phone = await world.device('Ann', { backup });
  await phone.say('from the phone');
  await phone.stop();
  await (await world.device('Ann', { backup })).node.me.backup();
  for (const one of [bob, phone]) await one.start();
  await world.settle();
  expect([bob.people, bob.texts]).toEqual([['Ann: 3', 'Bob: 1'], ['from the phone']]);
});

test('a device that was removed while it was off is let in again by a new link', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  await phone.stop();
  await world.until(laptop.node.me.remove(phone.id));
  await phone.start({ link: await laptop.newLink() });
  await bob.say('welcome back');
  expect([bob.people, phone.texts, laptop.node.me.devices.length]).toEqual([['Ann: 2', 'Bob: 1'], ['welcome back'], 2]);
});

test('the inviter removes a lost device from a group that its sibling was let into, and never heard of', async () => {
  const world = new Timed();
  const [bob] = await world.group('Bob');
  const laptop = await world.device('Ann');
  await laptop.befriend(bob);
  const phone = await laptop.link();
  await phone.stop();
  await laptop.join(bob);
  for (const one of [laptop, bob]) await one.stop();
  await phone.start();
  await world.until(phone.node.me.remove(laptop.id));
  await bob.start();
  await world.settle();
  await laptop.start();
  await bob.say('after');
  expect([bob.people, laptop.texts]).toEqual([['Bob: 1'], []]);
});

test('an absent member keeps a line of the lost device that the keeper and the remover lack', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const phone = await laptop.link();
  const keeper = await world.device('Keeper', { storeForFriends: true });
  await laptop.befriend(keeper);
  await world.settle();
  for (const one of [laptop, keeper]) await one.stop();
  await phone.say('last');
  await world.settle();
  for (const one of [bob, phone]) await one.stop();
  await keeper.start({ storeForFriends: true });
  await laptop.start();
  await world.settle();
  expect([laptop.trip.keepers, laptop.texts]).toMatchObject([[{ hasAll: true }], []]);
  await world.until(laptop.node.me.remove(phone.id));
  await bob.start();
  await world.settle();
  expect([bob.texts, laptop.texts]).toEqual([['last'], ['last']]);
});

test('a backup from before a device was linked stays in the list, and can be revoked', async () => {
  const world = new Timed();
  const [bob, phone] = await world.group('Bob', 'Ann');
  const backup = await phone.node.me.backup();
  const laptop = await world.device('Ann');
  await phone.stop();
  await phone.start({ link: await laptop.newLink() });
  await world.settle();
  expect(await world.until(laptop.node.me.revoke(laptop.node.me.backups[0]!.id))).toEqual([]);
  await bob.say('after');
  const restored = await world.device('Ann', { backup });
  await world.settle();
  expect([restored.texts, restored.eventNames, phone.node.me.backups]).toEqual([[], ['removed'], []]);
});

test('a device that never meets its sibling hears of a lost one from a friend, and keeps new groups from it', async () => {
  const world = new Timed();
  const [laptop] = await world.group('Ann', 'Bob');
  const [phone, tablet] = [await laptop.link(), await laptop.link()];
  for (const one of [phone, tablet]) await one.stop();
  await world.until(laptop.node.me.remove(phone.id));
  await world.settle();
  await laptop.stop();
  await tablet.start();
  await world.settle();
  await world.until((await tablet.node.group('diary')).send('private'));
  await phone.start();
  await world.settle();
  expect([tablet.node.me.devices.length, phone.node.groups]).toEqual([2, ['trip']]);
});

test('a restored device that got in before the revocation was heard loses its groups and friends', async () => {
  const world = new Timed();
  const [laptop, bob] = await world.group('Ann', 'Bob');
  const phone = await laptop.link();
  const backup = await laptop.node.me.backup();
  await world.settle();
  for (const one of [laptop, bob]) await one.stop();
  await world.until(phone.node.me.revoke(phone.node.me.backups[0]!.id));
  await phone.stop();
  const diary = await (await laptop.start()).node.group('diary');
  await bob.start();
  const restored = await world.device('Ann', { backup });
  await world.settle();
  await phone.start();
  await world.settle();
  await world.until(diary.send('private'));
  await bob.say('after');
  expect([restored.texts, (await restored.node.group('diary')).history]).toEqual([[], []]);
  expect(bob.node.pals.targets()).not.toContain(restored.id);
});

test('friends do not accept a device from a backup that the only device has revoked', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await ann.meet(bob);
  const backup = await ann.node.me.backup();
  await world.until(ann.node.me.revoke(ann.node.me.backups[0]!.id));
  await world.settle();
  await world.device('Ann', { backup });
  await world.settle();
  expect(bob.node.pals.targets()).toEqual([ann.id]);
});

test('a restored device that removes the lost one at once keeps what that one wrote after the backup', async () => {
  const world = new Timed();
  const [bob, laptop] = await world.group('Bob', 'Ann');
  const backup = await laptop.node.me.backup();
  await laptop.say('after the backup');
  await laptop.stop();
  const restored = await world.device('Ann', { backup });
  expect(await world.until(restored.node.me.remove(laptop.id))).toEqual([]);
  await world.settle();
  expect([bob.texts, restored.texts]).toEqual([['after the backup'], ['after the backup']]);
});

test('revoking a backup also rotates the key of a group that is newer than the backup', async () => {
  const world = new Timed();
  const { node } = await world.device('Ann');
  await node.me.backup();
  const { shell } = implementationOf(await node.group('later')) as GroupHandle;
  expect(shell.members.secrets).toEqual([]);
  expect(await world.until(node.me.revoke(node.me.backups[0]!.id))).toEqual([]);
  expect(shell.members.secrets).toHaveLength(1);
});

const secretsAt = ({ trip }: Device): readonly string[] =>
  (implementationOf(trip) as GroupHandle).shell.members.secrets;

/** Ann revokes her unused backup while her group cannot be written or opened. Restoring the mocks ends the fault. */
async function failedRevocation(world: Timed, fault: 'written' | 'opened') {
  const [bob, ann] = await world.group('Bob', 'Ann');
  const backup = await ann.node.me.backup();
  await world.settle();
  const { id } = ann.node.me.backups[0]!;
  const handle = implementationOf(ann.trip) as GroupHandle;
  if (fault === 'opened') jest.spyOn(RunningGroups.prototype, 'openForFriends').mockRejectedValue(new Error('I/O'));
  else {
    // The disk fills up right after the device group has saved the revocation.
    const batch = ann.store.batch.bind(ann.store) as (...args: unknown[]) => Promise<void>;
    const before = secretsAt(ann).join();
    let isFull = false;
    jest.spyOn(ann.store, 'batch').mockImplementation(((...args: unknown[]) => {
      isFull ||= handle.shell.members.secrets.join() !== before;
      return isFull ? Promise.reject(new Error('full')) : batch(...args);
    }) as never);
  }
  expect(await world.until(ann.node.me.revoke(id))).toMatchObject([{ group: 'trip', reason: 'failed' }]);
  await world.settle();
  expect(secretsAt(bob)).toEqual([]);
  return { ann, bob, backup, id };
}

test.each([
  { fault: 'written', restarts: false },
  { fault: 'written', restarts: true },
  { fault: 'opened', restarts: false },
] as const)(
  'a revocation is retried in a group that could not be $fault (restart: $restarts)',
  async ({ fault, restarts }) => {
    const world = new Timed();
    const { ann, bob, backup } = await failedRevocation(world, fault);
    if (restarts) await ann.stop();
    jest.restoreAllMocks();
    if (restarts) await ann.start();
    await world.settle(120_000);
    const rotated = secretsAt(bob);
    expect(rotated).toHaveLength(1);
    await ann.stop();
    await ann.start();
    await bob.say('after');
    expect(secretsAt(bob)).toEqual(rotated);
    const restored = await world.device('Ann', { backup });
    await world.settle();
    expect([restored.texts, restored.eventNames]).toEqual([[], ['removed']]);
  },
);

test('revoking a backup again retries the groups that failed, until none is left', async () => {
  const world = new Timed();
  const { ann, id } = await failedRevocation(world, 'opened');
  expect(await world.until(ann.node.me.revoke(id))).toMatchObject([{ group: 'trip', reason: 'failed' }]);
  jest.restoreAllMocks();
  expect(await world.until(ann.node.me.revoke(id))).toEqual([]);
  expect(secretsAt(ann)).toHaveLength(1);
  await expect(ann.node.me.revoke(id)).rejects.toMatchObject({ code: 'HEARSAY_BAD_BACKUP' });
});
