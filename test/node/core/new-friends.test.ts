/** A new friend's backlog, while other friends' messages wait for an agent that offers its history. */
import { expect, test } from '@jest/globals';
import { circleOf, lines, type Scene } from './circle.ts';

test('has none of the own messages from before the `meet`', async () => {
  const slow = { handle: () => circle.nap(4_000), agent: { onWatch: () => [] } };
  const { circle, ann, bob, cat }: Scene = await circleOf('ann-bob cat~bob', { all: { form: 'agent' }, bob: slow });
  await circle.until(cat.node.pals.meet(bob.id));
  await ann.say(lines(5));
  await bob.say('earlier');
  await circle.until(bob.node.pals.meet(cat.id));
  await bob.say('later');
  await circle.pass(60_000);
  expect(cat.heard).toEqual(['later']);
});
