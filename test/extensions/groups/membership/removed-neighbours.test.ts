/** Removed devices that stay in a group's overlay. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { primitives } from '../../../../src/base/crypto/index.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { Broadcast } from '../../../../src/extensions/groups/broadcast/broadcast.ts';
import { Timed } from '../support/timed.ts';

afterEach(() => void jest.restoreAllMocks());

// With these seeds, members who answered each new neighbour with requests would send tens of thousands.
test.each([
  [true, 5],
  [false, 3],
])('the overlay calms down after removals from a large group, among friends: %s', async (areFriends, seed) => {
  // The ids and the nodes' choices shape the overlay, and with it the traffic.
  const random = seededRandom(seed);
  jest
    .spyOn(primitives(), 'randomBytes')
    .mockImplementation((length) => Buffer.alloc(length).map(() => random.below(256)));
  const world = new Timed();
  const [ann] = await world.group('Ann');
  for (let i = 0; i < 14; i += 1) await (await world.device(`Guest ${i}`)).join(ann);
  if (areFriends) await ann.meet(...world.devices.slice(1));
  const [removed, members] = [world.devices.slice(1, 6), world.devices.slice(6)];
  // The network schedules one event for each frame.
  const after = jest.spyOn(world.time, 'after');
  const eventsInAMinute = async (): Promise<number> => {
    await world.settle();
    after.mockClear();
    await world.settle(60_000);
    return after.mock.calls.length;
  };
  const before = await eventsInAMinute();
  const requests = jest.spyOn(Broadcast.prototype, 'seek').mock;
  for (const { id } of removed) await world.until(ann.trip.remove(id));
  expect(await eventsInAMinute()).toBeLessThan(2 * before);
  // Without any request, the seed no longer surrounds a member with removed devices: choose another.
  expect(requests.calls.length).toBeGreaterThan(0);
  expect(requests.calls.length).toBeLessThan(members.length ** 2);
  await ann.say('calm');
  expect(members.map(({ texts }) => texts)).toEqual(members.map(() => ['calm']));
});
