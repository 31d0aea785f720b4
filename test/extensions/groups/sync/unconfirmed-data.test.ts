/** What a device does with data of which it has the only copy, on whole nodes. */
import { describe, expect, test } from '@jest/globals';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../../src/extensions/groups/api/group-handle.ts';
import { UnconfirmedData, type UnconfirmedDataPort } from '../../../../src/extensions/groups/sync/unconfirmed-data.ts';
import type { Group } from '../../../../src/index.ts';
import { openDoc, whenSaved } from '../../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../support/timed.ts';

const SMALL = { retention: { messages: 3 } };
const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

async function write(world: Timed, { trip }: Device, count: number): Promise<void> {
  await world.until(Promise.all(numbers(count).map((i) => trip.send(i))));
}

describe('retention', () => {
  test.each([2, 3] as const)(
    'spares unsent messages over a restart, until a member has them, in v%i',
    async (rules) => {
      const world = new Timed(rules);
      const [ann, meter] = await world.group('Ann', 'Meter');
      await meter.open(SMALL);
      await ann.stop();
      await write(world, meter, 10);
      await meter.stop();
      await meter.start();
      expect(meter.texts).toEqual(numbers(10));
      await ann.start();
      await world.settle();
      expect(ann.texts).toEqual(numbers(10));
      expect(meter.texts).toEqual([7, 8, 9]);
    },
  );

  test('evicts confirmed messages after a restart, too', async () => {
    const world = new Timed(3);
    const [ann, meter] = await world.group('Ann', 'Meter');
    await write(world, meter, 10);
    await world.settle(1_000);
    await meter.stop();
    await ann.stop();
    await meter.start();
    await meter.open(SMALL);
    expect(meter.texts).toEqual([7, 8, 9]);
  });

  test('counts a keeper as a second copy', async () => {
    const world = new Timed(3);
    const [ann, meter] = await world.group('Ann', 'Meter');
    await ann.stop();
    await meter.open(SMALL);
    await write(world, meter, 10);
    await meter.befriend(await world.device('Keeper', { storeForFriends: true }));
    await world.settle();
    expect(meter.texts).toEqual([7, 8, 9]);
  });

  test('spares nothing in a group with no other device', async () => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann');
    await ann.open(SMALL);
    await write(world, ann, 10);
    expect(ann.texts).toEqual([7, 8, 9]);
  });

  test('only the storage limit refuses a write, and a full unconfirmed data drains', async () => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann');
    const limits = { maxSavedBytes: 400_000 };
    const meter = await (await world.device('Meter', { limits })).join(ann);
    await meter.open(SMALL);
    await meter.stop();
    await ann.say('x'.repeat(30_000));
    await ann.stop();
    await meter.start({ limits });
    const send = () => world.until(meter.trip.send('y'.repeat(20_000)));
    await expect(numbers(30).reduce((last) => last.then(send), Promise.resolve())).rejects.toMatchObject({
      code: 'HEARSAY_TOO_LARGE',
    });
    const sent = meter.texts.length;
    // The chat's quota is a third of the limit.
    expect(sent).toBe(7);
    await ann.start();
    await world.settle();
    expect(ann.texts).toHaveLength(sent + 1);
    await expect(send()).resolves.toBeUndefined();
  });

  test.each(['group', 'accept'])('that was given to %s holds until the app gives another', async (call) => {
    const world = new Timed(3);
    const [ann] = await world.group('Ann');
    const meter = await world.device('Meter');
    const link = await world.until(ann.trip.invite());
    await world.until(meter.node.accept(link, call === 'accept' ? SMALL : {}));
    if (call === 'group') await meter.open(SMALL);
    await meter.stop();
    await meter.start();
    await write(world, ann, 10);
    await world.settle();
    expect(meter.texts).toEqual([7, 8, 9]);
    await meter.open({ retention: {} });
    await meter.stop();
    await meter.start();
    await ann.say('more');
    expect(meter.texts).toEqual([7, 8, 9, 'more']);
  });
});

describe('a group that the app does not open after a restart', () => {
  /** Ann writes in "home", and restarts. Bob has that group open. */
  async function restarted(isBobAway: boolean, act: (home: Group) => Promise<void>) {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const home = await ann.node.group('home');
    await world.until(bob.node.accept(await world.until(home.invite())));
    if (isBobAway) await bob.stop();
    await world.until(act(home));
    if (!isBobAway) await world.settle();
    await ann.stop();
    if (isBobAway) await bob.start();
    const atBob = await bob.node.group('home');
    await ann.start();
    return { world, ann, atBob };
  }

  test('delivers its unsent message', async () => {
    const { world, atBob } = await restarted(true, (home) => home.send('platform 4'));
    await world.settle();
    expect(atBob.history).toMatchObject([{ data: 'platform 4' }]);
  });

  test('delivers its unsent change of a document', async () => {
    const { world, atBob } = await restarted(true, async (home) => {
      openDoc(home).getText('t').insert(0, 'eggs');
      await whenSaved(openDoc(home));
    });
    const text = openDoc(atBob).getText('t');
    await world.settle();
    expect(text.toString()).toBe('eggs');
  });

  test('stays paused if the app has closed it', async () => {
    const { world, ann, atBob } = await restarted(true, (home) => home.send('platform 4'));
    await (await ann.node.group('home')).close();
    await world.settle();
    expect(atBob.history).toEqual([]);
  });

  test('stays on disk if its unconfirmed data is empty and nobody asks', async () => {
    const { world, ann, atBob } = await restarted(false, (home) => home.send('platform 4'));
    await atBob.send('platform 5');
    await atBob.close();
    await world.settle();
    expect((await ann.node.group('home')).history).toMatchObject([{ data: 'platform 4' }]);
  });

  test('replicates once a member asks, and shows as online only when the app opens it', async () => {
    const { world, ann, atBob } = await restarted(false, (home) => home.send('platform 4'));
    const isOnline = (): boolean => atBob.people.find(({ me }) => !me)!.online;
    await world.until(atBob.send('platform 5'));
    // Bob has to dial again, and the `hello` of the new link counts as one heartbeat.
    await world.settle(120_000);
    expect(atBob.history.at(-1)).toMatchObject({ reached: [ann.id] });
    expect(isOnline()).toBe(false);
    const home = await ann.node.group('home');
    expect(home.history.at(-1)).toMatchObject({ data: 'platform 5', isNew: true });
    await world.settle(1_000);
    expect(isOnline()).toBe(true);
    expect(home.people.every(({ online }) => online)).toBe(true);
  });

  test('serves a stored document to a member who asks', async () => {
    const world = new Timed(3);
    const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
    await cat.stop();
    openDoc(ann.trip).getText('t').insert(0, 'eggs');
    await world.settle();
    for (const one of [ann, bob]) await one.stop();
    await ann.start({}, false);
    const text = openDoc((await cat.start()).trip).getText('t');
    await world.settle();
    expect(text.toString()).toBe('eggs');
  });
});

describe('the sentence on going offline', () => {
  const SAFE = "Cat's computer keeps your messages. You can go offline.";

  test('names a member who does not know the keeper, until that member has used it', async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    await bob.stop();
    await ann.befriend(await world.device('Cat', { storeForFriends: true }));
    await ann.say('platform 4');
    expect(ann.trip.keepers).toMatchObject([{ hasAll: true, unusedBy: [bob.id] }]);
    expect(ann.node.reach.offline).toMatch(/^Cat's computer keeps your messages, but Bob may not get them/);
    await bob.start();
    await world.settle();
    await bob.stop();
    await ann.stop();
    await ann.start();
    await ann.say('platform 5');
    expect(ann.node.reach.offline).toBe(SAFE);
  });

  test('does not rely on a keeper that went away while the group recovered from a failed write', async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    const cat = await world.device('Cat', { storeForFriends: true });
    for (const friend of [ann, bob]) await friend.befriend(cat);
    await ann.say('platform 4');
    await bob.stop();
    expect(ann.node.reach.offline).toBe(SAFE);
    const stopped = cat.node.close();
    const failing = (implementationOf(ann.trip) as GroupHandle).command((core) => {
      core.save({ note: 1 });
      throw new Error('full');
    });
    await expect(world.until(failing)).rejects.toThrow('full');
    await world.until(stopped);
    await ann.say('platform 5');
    expect(ann.trip.keepers).toEqual([]);
    expect(ann.node.reach.offline).not.toBe(SAFE);
  });

  test('names a closed group with an unsent message', async () => {
    const world = new Timed(3);
    const [ann, bob] = await world.group('Ann', 'Bob');
    await bob.stop();
    await ann.say('platform 4');
    await ann.trip.close();
    expect(ann.node.reach.offline).toBe('"trip" is closed, and not everything in it is sent yet.');
    await bob.start();
    await ann.open();
    await world.settle();
    await ann.trip.close();
    expect(ann.node.reach.offline).toBeUndefined();
  });
});

test('an edit just before an upgrade and a restart arrives although the app opens nothing', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const home = await ann.node.group('home');
  await world.until(bob.node.accept(await world.until(home.invite())));
  await bob.stop();
  openDoc(home).getText('t').insert(0, 'eggs');
  await world.until(home.upgrade());
  await ann.stop();
  for (const one of [bob, ann]) await one.start();
  const text = openDoc(await bob.node.group('home')).getText('t');
  await world.settle();
  expect(text.toString()).toBe('eggs');
});

test("a keeper's confirmation counts in the event that brings it, before the next tick", () => {
  const unconfirmedData = new UnconfirmedData({
    our: 'ann',
    saved: new Map(),
    event: { outcome: { updates: [{ type: 'keepers' }], keeperRequests: [] } },
    members: { isIn: () => true, members: new Map() },
    log: { high: () => 3 },
    logProgress: { confirmedAfter: () => 2 },
    messageStore: { prune: () => undefined },
  } as unknown as UnconfirmedDataPort);
  unconfirmedData.review();
  expect(unconfirmedData.confirmed).toBe(2);
});
