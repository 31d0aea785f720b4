/** After `accept` has failed, a retry with the same link asks the inviter again. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { InviteRedemptionClient } from '../../../../src/extensions/groups/invites/invite-redemption-client.ts';
import { RunningGroups } from '../../../../src/extensions/groups/lifecycle/running-groups.ts';
import { done } from '../roles/ranked.ts';
import { Timed } from '../support/timed.ts';

afterEach(() => void jest.restoreAllMocks());

test('a device that has left rejoins on a retry, after its second request for admission has failed', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await ann.stop();
  await done(world, bob.trip.leave());
  await cat.stop();
  await ann.start();
  const link = await world.until(ann.trip.invite());
  const { welcome } = InviteRedemptionClient.prototype;
  jest
    .spyOn(InviteRedemptionClient.prototype, 'welcome')
    .mockImplementationOnce(welcome)
    .mockRejectedValueOnce(new Error('no answer'));

  await expect(world.until(bob.node.accept(link))).rejects.toThrow('no answer');
  expect((await world.until(bob.node.accept(link))).people.some(({ me }) => me)).toBe(true);
});

test('a retry does not succeed without the inviter, after the saved group has failed to open', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  await done(world, ann.trip.remove(bob.id));
  await done(world, bob.trip.close());
  const link = await world.until(ann.trip.invite());
  jest.spyOn(RunningGroups.prototype, 'open').mockRejectedValueOnce(new Error('no disk'));

  await expect(world.until(bob.node.accept(link))).rejects.toThrow('no disk');
  await ann.stop();
  await expect(world.until(bob.node.accept(link))).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
});
