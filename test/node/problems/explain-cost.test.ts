import { expect, jest, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip } from '../../../src/gossip.ts';
import { PalsApi } from '../../../src/pals/pals-api.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { TestNetwork } from '../../support/core-nodes.ts';

async function listingsWith(friends: number): Promise<number> {
  const ann = await new TestNetwork().node('ann');
  await Promise.all(Array.from({ length: friends }, () => ann.pals.meet(createIdentity().id)));
  const app = await ann.run('chat', withGossip({}, { events: { line: z.string() }, tell: 'targets' }));
  await app.publish('line', 'hello');
  const people = jest.spyOn(PalsApi.prototype, 'people');
  await app.explain();
  const { length } = people.mock.calls;
  people.mockRestore();
  return length;
}

test('`explain` lists the people no more often for forty friends than for four', async () => {
  expect(await listingsWith(40)).toBe(await listingsWith(4));
});
