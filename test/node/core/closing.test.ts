/** A friend's answer can come with the acknowledgement for which a close has waited, after `incoming` has ended. */
import { expect, test } from '@jest/globals';
import { delay } from 'rxjs';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, printed, type Scene } from './circle.ts';

test.each(['emitter', 'agent'] as const)('the %s gets it back if `incoming` would delay it', async (form) => {
  const answers = { handle: () => void ann.app.publish('line', 'see you') };
  const programs = { all: { form }, ann: answers, bob: { incoming: delay(400) } };
  const { circle, ann, bob }: Scene = await circleOf('ann-bob', programs);
  await circle.until(Promise.all([bob.app.publish('line', 'goodbye'), bob.node.close()]));
  await bob.start();
  await circle.pass(20_000);
  const handedBack = bob.named('operator-dropped').flatMap(({ value }) => (value as Message[]).map(({ data }) => data));
  expect([...bob.heard, ...handedBack].flat()).toEqual(['see you']);
  printed.length = 0;
});
