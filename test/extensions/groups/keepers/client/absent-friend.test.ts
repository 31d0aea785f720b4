/** A group gets a new store at a keeper while the keeper's only friend in the group is offline. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { KeeperStoreClient } from '../../../../../src/extensions/keepers/keeper-store-client.ts';
import { Timed, type Device } from '../../support/timed.ts';

afterEach(() => void jest.restoreAllMocks());

/** Bob owns the group. The keeper, Cat, is a friend of Ann only. Ann and Dan are offline. */
async function circle(
  version: 2 | 3,
): Promise<{ world: Timed } & Record<'bob' | 'ann' | 'dan' | 'eve' | 'cat', Device>> {
  const world = new Timed(version);
  const [bob, ann, dan, eve] = await world.group('Bob', 'Ann', 'Dan', 'Eve');
  const cat = await world.device('Cat', { storeForFriends: true });
  await cat.befriend(ann);
  await world.settle();
  expect(bob.trip.keepers).toMatchObject([{ hasAll: true }]);
  await ann.stop();
  await dan.stop();
  return { world, bob, ann, dan, eve, cat };
}

/** Bob sends a message and goes offline once the keeper has it. Then Dan comes online, alone. */
async function expectDelivery(world: Timed, bob: Device, dan: Device): Promise<void> {
  await bob.say('hi');
  expect(bob.trip.keepers).toMatchObject([{ hasAll: true }]);
  await bob.stop();
  await dan.start();
  await world.settle();
  expect(dan.texts).toEqual(['hi']);
}

test('after an upgrade, the keeper delivers the messages of a member who is not its friend', async () => {
  const { world, bob, dan, eve } = await circle(2);
  await eve.stop();
  await world.until(bob.trip.upgrade());
  await expectDelivery(world, bob, dan);
  expect(dan.trip.protocolVersion).toBe(3);
});

test('a keeper that had everything before an upgrade is not listed until it has the upgraded group', async () => {
  const { world, bob, ann, eve, cat } = await circle(2);
  await eve.stop();
  await world.until(cat.node.pals.part(ann.id));
  await world.until(bob.trip.upgrade());
  expect(bob.trip.keepers).toEqual([]);
  await bob.say('hi');
  expect(bob.trip.keepers).toEqual([]);
  expect(bob.node.reach.offline).toMatch(/^Your friends only get your messages while/);
});

test.each([2, 3] as const)(
  'after a removal in v%i, the keeper delivers to the remaining members only',
  async (version) => {
    const { world, bob, dan, eve } = await circle(version);
    await eve.stop();
    await world.until(bob.trip.remove(eve.id, { force: true }));
    await expectDelivery(world, bob, dan);
    await dan.stop();
    await eve.start();
    await world.settle();
    expect(eve.texts).toEqual([]);
  },
);

test('after a member has left, the keeper goes on delivering', async () => {
  const { world, bob, dan, eve } = await circle(3);
  await world.until(eve.trip.leave());
  await eve.stop();
  await world.settle();
  await expectDelivery(world, bob, dan);
});

test('a member who restarts between reading the old store and its first upload still begins the new one', async () => {
  const { world, bob, dan, eve } = await circle(3);
  await eve.stop();
  const put = jest.spyOn(KeeperStoreClient.prototype, 'put').mockImplementation(() => undefined);
  await world.until(bob.trip.remove(eve.id));
  await world.settle();
  await bob.stop();
  put.mockRestore();
  await bob.start();
  await expectDelivery(world, bob, dan);
});

test("no new store is begun at a keeper once the keeper's only friend is removed", async () => {
  const { world, bob, ann } = await circle(3);
  const put = jest.spyOn(KeeperStoreClient.prototype, 'put');
  await world.until(bob.trip.remove(ann.id));
  await bob.say('hi');
  expect(put.mock.calls.filter(([, { beside }]) => beside !== undefined)).toEqual([]);
  expect(bob.trip.keepers).toEqual([]);
});
