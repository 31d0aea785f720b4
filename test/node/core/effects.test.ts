/** The effects of one event are one transaction. */
import { expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { circleOf, lines } from './circle.ts';

test('a friend gets every message that one handler returns, in order', async () => {
  const { invent } = defineMarks({ line: String });
  const agent = { onPoke: () => lines(3).map((line) => invent('line', line)) };
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { agent } });
  await circle.until(ann.app.poke('say'));
  await circle.pass(2_000);
  expect(bob.heard).toEqual(lines(3));
});
