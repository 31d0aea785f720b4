/** Groups of protocol v3 beside nodes of release 9ff840f, which would take them for groups of v2. */
import { expect, test } from '@jest/globals';
import { startNode } from '../../../../src/node/node.ts';
import { SECOND, versionOf } from '../../../support/version.ts';
import { Timed, type Device } from '../support/timed.ts';
import { done, rankedGroup, rolesAt, startAll, stopAll } from './ranked.ts';

const oldStart = async (): Promise<typeof startNode> => (await versionOf(SECOND, 'node/node')).startNode;

/** A device that runs release 9ff840f until `update` restarts it. */
async function oldDevice(world: Timed, name: string, link?: string): Promise<[Device, update: () => Promise<void>]> {
  let start = await oldStart();
  const device = await world.device(name, link === undefined ? {} : { link }, (...given) => start(...given));
  const update = async (): Promise<void> => {
    await device.stop();
    start = startNode;
    await startAll(world, device);
  };
  await world.settle();
  return [device, update];
}

test('a node creates groups of protocol v3 unless it is told otherwise, and renew() leaves those of v2 there', async () => {
  const world = new Timed(2);
  const [ann] = await world.group('Ann');
  await ann.stop();
  await ann.start();
  await world.until(ann.trip.renew());
  const [bob] = await oldDevice(world, 'Bob');
  await bob.join(ann);
  expect(rolesAt(ann)).toBe('Ann: member, Bob: member');
  expect((await ann.node.group('club')).people).toMatchObject([{ role: 'owner' }]);
  await expect(world.device('Cat', { groupProtocol: 1 as never })).rejects.toMatchObject({ field: 'groupProtocol' });
});

test.each([{}, { befriend: false }, { device: true }])(
  'release 9ff840f is told to update by a link with %j, which works afterwards',
  async (options) => {
    const world = new Timed();
    const [ann] = await rankedGroup(world, 'Ann');
    const [bob, update] = await oldDevice(world, 'Bob');
    const link = await world.until(ann.trip.invite(options));
    await expect(world.until(bob.node.accept(link))).rejects.toThrow('Update hearsay');
    expect([ann.trip.placesLeft(link), ann.node.pals.targets(), bob.node.groups]).toEqual([1, [], []]);
    await update();
    await done(world, bob.node.accept(link));
    expect(ann.trip.people.flatMap(({ devices }) => devices)).toEqual([ann.id, bob.id]);
  },
);

test.each(['before', 'after'])(
  'an own device on 9ff840f that was linked %s the group stays out, is told to update, is reported, and joins after its update',
  async (when) => {
    const world = new Timed();
    const laptop = await world.device('Ann');
    if (when === 'after') await laptop.open();
    const [phone, update] = await oldDevice(world, 'Ann', await laptop.newLink());
    await laptop.open();
    await laptop.say('hello');
    expect([phone.node.groups, laptop.people]).toEqual([[], ['Ann: 1']]);
    expect(laptop.events).toEqual([{ name: 'not-linked', reason: expect.stringContaining('too old') }]);
    const told = ({ node }: Device): boolean[] => node.me.devices.map(({ name }) => name.includes('update hearsay'));
    expect([told(phone), told(laptop)]).toEqual([
      [false, true],
      [false, false],
    ]);
    await update();
    await phone.open();
    await world.settle();
    expect([phone.texts, phone.people, rolesAt(phone)]).toEqual([['hello'], ['Ann: 2'], 'Ann: owner']);
    expect(told(phone)).toEqual([false, false]);
  },
);

test('an own device on 9ff840f is told nothing while it has all groups', async () => {
  const world = new Timed(2);
  const [laptop] = await world.group('Ann');
  const [phone] = await oldDevice(world, 'Ann', await laptop.newLink());
  expect([phone.node.groups, laptop.events]).toEqual([['trip'], []]);
  expect(phone.node.me.devices[1]!.name).toBe(laptop.node.me.devices[0]!.name);
});

test('a device that is linked gets a group of protocol v3 at once, and no warning', async () => {
  const world = new Timed();
  const [laptop] = await rankedGroup(world, 'Ann');
  await laptop.say('hello');
  const phone = await world.device('Ann', { link: await laptop.newLink() });
  expect(phone.texts).toEqual(['hello']);
  await done(world, laptop.node.group('club'));
  expect([phone.node.groups, laptop.events, phone.events]).toEqual([['club', 'trip'], [], []]);
});

test('a private group with roles does not give way to one of the same name without', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const world = new Timed();
  const laptop = await world.device('Ann');
  const phone = await laptop.link();
  await phone.stop();
  for (const name of names) await (await laptop.node.group(name)).send('laptop');
  await laptop.stop();
  await phone.start({ groupProtocol: 2 });
  for (const name of names) await (await phone.node.group(name)).send('phone');
  await startAll(world, laptop);
  for (const { node } of [laptop, phone]) {
    expect(node.groups).toEqual(names);
    for (const name of names) {
      const { history, people } = await node.group(name);
      expect([history.map(({ data }) => data).sort(), people[0]!.role]).toEqual([['laptop', 'phone'], 'owner']);
    }
  }
});

test('release 9ff840f asks for an update before it restores a backup with a group of protocol v3', async () => {
  const world = new Timed();
  const ann = await world.device('Ann');
  const without = await ann.node.me.backup();
  await ann.open();
  const backup = await ann.node.me.backup();
  await expect(world.device('Ann', { backup }, await oldStart())).rejects.toThrow('Update hearsay');
  const restored = await world.device('Ann', { backup: without }, await oldStart());
  await world.settle();
  expect([restored.node.groups, ann.people]).toEqual([[], ['Ann: 1']]);
});

test('a keeper on 9ff840f keeps for a group of protocol v3', async () => {
  const world = new Timed();
  const [ann, bob] = await rankedGroup(world, 'Ann', 'Bob');
  const keeper = await world.device('Keeper', { storeForFriends: true }, await oldStart());
  for (const one of [ann, bob]) await one.befriend(keeper);
  await world.settle();
  await bob.stop();
  await world.until(ann.trip.setRole(bob.id, 'admin'));
  await ann.say('hello');
  await stopAll(ann);
  await startAll(world, bob);
  expect([bob.texts, rolesAt(bob)]).toEqual([['hello'], 'Ann: owner, Bob: admin']);
});
