/** Bob's `incoming` trims the lines, and his agent offers those that it has saved to each subscriber. */
import { expect, test } from '@jest/globals';
import { concatMap, map, pipe } from 'rxjs';
import { defineMarks, save, type Bowl } from '../../../src/index.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, printed } from './circle.ts';

const marks = defineMarks({ line: String });
const trim = map((one: Message) => ({ ...one, data: (one.data as string).trim() }));

test.each([
  ['at once', trim],
  [
    'later',
    pipe(
      trim,
      concatMap((one) => Promise.resolve(one)),
    ),
  ],
])('a line that it changes %s goes no further than its hops', async (_, incoming) => {
  const onWatch = (_path: string, { saved }: Bowl) => [...saved.keys()].map((text) => marks.answer('line', text));
  const program = { incoming, handle: (text: string) => save(text, true), agent: { onWatch } };
  const { circle, ann, bob, cat } = await circleOf('ann-bob bob-cat', { all: { form: 'agent' }, bob: program });
  await cat.close();
  await circle.until(ann.app.publish('line', 'for friends ', 1));
  await circle.until(ann.app.publish('line', 'for all ', 2));
  await circle.pass(2_000);
  await bob.close();
  await bob.start();
  await cat.start();
  await circle.pass(40_000);
  expect([bob.heard, [...new Set(cat.heard)]]).toEqual([['for friends', 'for all'], ['for all']]);
  printed.length = 0;
});
