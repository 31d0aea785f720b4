/** A link for guests, at a node of 0.2. */
import { expect, test } from '@jest/globals';
import { newRemains } from '../../../support/nodes.ts';
import { SECOND, versionOf } from '../../../support/version.ts';
import { Friends } from '../support/friends.ts';

test('release 9ff840f is told to update by a link for guests, which stays unused', async () => {
  const friends = new Friends();
  const street = await (await friends.node('Ann')).group('street');
  const link = await street.invite({ befriend: false });
  const { createNode } = await versionOf(SECOND);
  await using old = await createNode({ ...newRemains('old'), transports: [friends.network.memory.transport('old')] });
  await expect(old.accept(link)).rejects.toThrow('Update hearsay');
  expect(street.placesLeft(link)).toBe(1);
});
