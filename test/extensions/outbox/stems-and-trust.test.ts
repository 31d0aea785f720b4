/** A message that waits for an absent proxy follows the same trust as one in an outbox. */
import { expect, test } from '@jest/globals';
import { refuse } from '../../../src/index.ts';
import { Village } from './village.ts';

const sharing = { hops: 2, pass: 'stem', passWaitMs: 3 * 86_400_000 } as const;

test('a friend is no proxy until `onWatch` has accepted him', async () => {
  const { village, ann, bob } = await Village.of('');
  let isApproved = false;
  ann.update({ sharing, onWatch: () => (isApproved ? [] : refuse('no')) });
  bob.update({ sharing });
  await village.invite(ann, bob);
  await village.visits(ann, bob, ann);
  await village.visit(ann, () => ann.say('members only'));
  await village.visits(bob);
  expect(bob.heard).toEqual([]);
  isApproved = true;
  await village.come(ann);
  await village.pass(40_000);
  await village.leave(ann);
  await village.visits(bob);
  expect(bob.heard).toEqual(['members only']);
});

test('an unblock skips what the friend has passed during the block, and counts it', async () => {
  const { village, ann, bob } = await Village.of('ann-bob');
  for (const one of [ann, bob]) one.update({ sharing });
  await village.visits(ann, bob, ann);
  await village.visit(bob, () => bob.node.pals.block(ann.id));
  await village.visit(ann, () => ann.say('during'));
  await village.open(bob);
  await village.until(bob.node.pals.unblock(ann.id));
  await village.pass(5_000);
  await village.leave(bob);
  await village.visit(ann, () => ann.say('after'));
  await village.visits(bob);
  expect([bob.heard, bob.losses]).toEqual([['after'], ['missed unblocked 1']]);
});
