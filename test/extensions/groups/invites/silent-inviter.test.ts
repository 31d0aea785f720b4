/** A newcomer's request to an inviter who does not answer in time. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { InviteRedemptionClient } from '../../../../src/extensions/groups/invites/invite-redemption-client.ts';
import { Timed } from '../support/timed.ts';

afterEach(() => void jest.restoreAllMocks());

test('an inviter who returns after accept has timed out does not admit the device, and the link still works', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  const bob = await world.device('Bob');
  const link = await world.until(ann.trip.invite());
  // Ann's node stops after Bob has redeemed the token, and before he asks for the welcome.
  const welcome = jest.spyOn(InviteRedemptionClient.prototype, 'welcome');
  welcome.mockImplementationOnce(async function (this: InviteRedemptionClient) {
    await ann.node.close();
    return this.welcome();
  });
  await expect(world.until(bob.node.accept(link))).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  await ann.start();
  await world.settle(120_000);
  expect(ann.people).toEqual(['Ann: 1']);
  await world.until(bob.node.accept(link));
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 1']);
});
