/** Under `pass: true`, a proxy gets each message that it passes on, once. */
import { expect, test } from '@jest/globals';
import type { Bowl, RumorId } from '../../../src/gossip.ts';
import { circleOf, lines, type Scene } from './circle.ts';

const PASSING = { pass: true, hops: 3 };
const sorted = (texts: readonly string[]) => texts.toSorted();

test('a proxy whose handler is behind gets the rest after a close', async () => {
  const slow = { handle: () => circle.nap(5_000) };
  const { circle, ann, bob }: Scene = await circleOf('ann-bob bob-cat', { all: PASSING, bob: slow });
  await ann.say(lines(30));
  await circle.pass(20_000);
  await bob.close();
  await bob.start({ handle: undefined });
  await circle.pass(120_000);
  expect(sorted([...new Set(bob.heard)])).toEqual(sorted(lines(30)));
});

test('a proxy whose timers overtake its handler gets no message twice', async () => {
  const slow = { handle: () => circle.nap(3_000) };
  const { circle, ann, bob }: Scene = await circleOf('ann-bob bob-cat', { all: PASSING, bob: slow });
  // One at a time, so that each passed one is published while its handler runs.
  for (const line of lines(12)) {
    await ann.say(line);
    await circle.pass(8_000);
  }
  await circle.pass(120_000);
  expect(sorted(bob.heard)).toEqual(sorted(lines(12)));
});

test('a proxy whose handler throws does not get the message again', async () => {
  const tried: string[] = [];
  const handle = (text: string) => {
    tried.push(text);
    throw new Error('cannot show it');
  };
  const { circle, ann } = await circleOf('ann-bob bob-cat', { all: { ...PASSING, form: 'agent' }, bob: { handle } });
  await ann.say(lines(12));
  await circle.pass(120_000);
  expect(sorted(tried)).toEqual(sorted(lines(12)));
});

test('a proxy that lacks the mark gets the messages after its update', async () => {
  const marks = { poll: { schema: String } };
  const { circle, ann, bob } = await circleOf('ann-bob bob-cat', { all: PASSING, ann: { marks } });
  await ann.say(lines(20), 'poll');
  await circle.pass(1_000);
  await bob.close();
  await bob.start({ marks });
  await circle.pass(120_000);
  expect(sorted(bob.heard)).toEqual(sorted(lines(20)));
});

test('`bowl.seen`, by which a proxy avoids a second delivery, knows of a delivery whose write has yet to end', async () => {
  const seen: unknown[] = [];
  const agent = { onPoke: (_command: unknown, bowl: Bowl) => void seen.push(bowl.seen(id)?.delivered) };
  const handle = (): void => void bob.app.poke('look');
  const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' }, bob: { agent, handle } });
  const id = (await ann.app.publish('line', 'hello')) as RumorId;
  await circle.pass(2_000);
  expect(seen).toEqual([true]);
});

test('under `durable: false`, an author does not get the messages that her own node has come to publish', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { pass: true, hops: 2, durable: false } });
  await ann.say(lines(20));
  await circle.pass(120_000);
  expect([ann.heard, bob.heard.toSorted()]).toEqual([[], lines(20).toSorted()]);
});

test('a proxy does not get its messages again after a version that lacked their mark', async () => {
  const all = { ...PASSING, marks: { poll: { schema: String } } };
  const { circle, ann, bob } = await circleOf('ann-bob bob-cat cat-ann', { all });
  const holding = new Promise<void>((resolve) => bob.app.received$.subscribe(() => resolve()));
  await circle.until(Promise.all([holding, ...lines(20).map((text) => ann.app.publish('poll', text))]));
  for (const marks of [{}, all.marks]) {
    await bob.close();
    await bob.start({ marks });
    await circle.pass(120_000);
  }
  expect(sorted(bob.heard)).toEqual(sorted(lines(20)));
});
