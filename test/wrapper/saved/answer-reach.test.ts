import { expect, test } from '@jest/globals';
import { concatMap, map, pipe } from 'rxjs';
import { defineMarks, save, type Bowl } from '../../../src/gossip.ts';
import type { RumorId } from '../../../src/base/ids.ts';
import { AnswerReach } from '../../../src/wrapper/saved/answer-reach.ts';
import { rumorId } from '../../../src/marks/rumor-format.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { ANN } from '../../pals/friends.ts';
import { bowl } from '../../pals/tiny-host.ts';
import { circleOf, printed } from '../../node/core/circle.ts';

const marks = defineMarks({ line: String });
const trim = map((one: Message) => ({ ...one, data: (one.data as string).trim() }));

// Bob's `incoming` trims the lines, and his agent offers those that it has saved to each subscriber.
test.each([
  ['at once', trim],
  [
    'later',
    pipe(
      trim,
      concatMap((one) => Promise.resolve(one)),
    ),
  ],
])('a line that `incoming` changes %s goes no further than its hops', async (_, incoming) => {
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

const idOf = (digit: string) => digit.repeat(64) as RumorId;

function reachOf(entries: number, isDurable = true) {
  const saved = new Map<string, unknown>();
  const reach = new AnswerReach(saved, entries * 1_024, isDurable);
  const apply = (effects: ReturnType<AnswerReach['record']>): string[] =>
    effects.map((effect) => {
      if (effect.type === 'save') saved.set(effect.key, effect.value);
      return 'key' in effect ? `${effect.type} ${effect.key.at(-1)}` : effect.type;
    });
  return { reach, apply, saved, hops: () => [...saved.values()] };
}

test('an entry only rises, and `raise` makes none', () => {
  const { reach, apply, hops } = reachOf(4);
  for (const left of [1, 0]) apply(reach.record(idOf('a'), left));
  expect([apply(reach.raise(idOf('b'), 3)), hops()]).toEqual([[], [1]]);
  apply(reach.raise(idOf('a'), 2));
  expect(hops()).toEqual([2]);
});

test('an unclaimed entry makes room before an older claimed one', () => {
  const { reach, apply } = reachOf(2);
  apply(reach.record(idOf('a'), 0));
  apply(reach.record(idOf('b'), 0, false));
  expect(apply(reach.record(idOf('c'), 0))).toEqual(['save c', expect.stringMatching(/ b$/)]);
  expect(apply(reach.record(idOf('d'), 0))).toEqual(['save d', expect.stringMatching(/ a$/)]);
});

test('under `durable: false`, an alias in RAM hides no higher entry on disk', () => {
  const { reach, apply, saved, hops } = reachOf(4, false);
  const context = bowl(ANN, ANN, { saved });
  const alias = rumorId(context.agent, 'line', marks.encode('line', 'hello', 100));
  apply(reach.received(idOf('a'), { mark: 'line', data: 'hello' }, marks, context)(true, []));
  apply(reach.raise(alias, 3));
  apply(reach.record(alias, 1));
  expect(hops()).toEqual([0, 3]);
});
