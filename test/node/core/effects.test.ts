/** The effects of one event are one transaction. */
import { expect, test } from '@jest/globals';
import { defineMarks, save, type Bowl } from '../../../src/gossip.ts';
import { ACK_AT } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { circleOf, lines } from './circle.ts';

test('a friend gets every message that one handler returns, in order', async () => {
  const { invent } = defineMarks({ line: String });
  const agent = { onPoke: () => lines(3).map((line) => invent('line', line)) };
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { agent } });
  await circle.until(ann.app.poke('say'));
  await circle.pass(2_000);
  expect(bob.heard).toEqual(lines(3));
});

test('under `durable: false`, the effects of the last deliveries are written without a further event', async () => {
  const agent = { onPeek: (_path: string, { saved }: Bowl) => saved.get('last') };
  const saver = { durable: false, agent, handle: (text: string) => save('last', text) };
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, bob: saver });
  // So many are acknowledged at once, and no timer brings a further turn.
  const burst = lines(ACK_AT);
  await ann.say(burst);
  await circle.pass(10_000);
  await bob.kill();
  await ann.close();
  await bob.start();
  expect(bob.app.peek('/')).toBe(burst.at(-1));
});
