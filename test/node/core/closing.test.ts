/** A friend's answer can come with the acknowledgement for which a close has waited, after `incoming` has ended. */
import { describe, expect, test } from '@jest/globals';
import { concatMap } from 'rxjs';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, printed, type Scene } from './circle.ts';

describe.each(['emitter', 'agent'] as const)('if `incoming` would delay it, the %s', (form) => {
  test.each([
    ['gets it at its next start', true],
    ['gets it back under `durable: false`', false],
  ])('%s', async (_, durable) => {
    const answers = { handle: () => void ann.app.publish('line', 'see you') };
    const incoming = concatMap((one: Message) => circle.nap(400).then(() => one));
    const programs = { all: { form, durable }, ann: answers, bob: { incoming } };
    const { circle, ann, bob, cat }: Scene = await circleOf('ann-bob bob-cat', programs);
    // Cat's missing acknowledgement prolongs the close.
    circle.network.memory.stall(cat.host);
    await circle.until(Promise.all([bob.app.publish('line', 'goodbye'), bob.node.close()]));
    await bob.start();
    await circle.pass(20_000);
    const dropped = bob.named('operator-dropped').flatMap(({ value }) => (value as Message[]).map(({ data }) => data));
    expect([bob.heard, dropped]).toEqual(durable ? [['see you'], []] : [[], ['see you']]);
    printed.length = 0;
  });
});
