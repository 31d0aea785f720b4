/** Equal data are one message, so the app is told if it repeats its own under a mark that does not state `repeat`. */
import { expect, test } from '@jest/globals';
import { defineMarks, save, type Bowl } from '../../src/gossip.ts';
import { circleOf } from '../node/core/circle.ts';

const REPEATED = { code: 'HEARSAY_BAD_DATA', value: 'repeated' };

test.each([{}, { durable: false }, { pass: 'stem' }])('the second `on` rejects under %j', async (options) => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent', ...options } });
  await ann.say(['on', 'off']);
  await expect(ann.say('on')).rejects.toMatchObject(REPEATED);
  await circle.pass(60_000);
  await expect(ann.say('on')).rejects.toMatchObject(REPEATED);
  expect(bob.heard.toSorted()).toEqual(['off', 'on']);
});

test('it also rejects after a restart', async () => {
  const { ann } = await circleOf('ann-bob', { all: { form: 'agent' } });
  await ann.say('on');
  await ann.close();
  await ann.start();
  await expect(ann.say('on')).rejects.toMatchObject(REPEATED);
});

test('a handler gets `failed`, and keeps its other effects', async () => {
  const marks = defineMarks({ line: String });
  const agent = {
    onPoke: () => [marks.invent('line', 'on'), marks.invent('line', 'on'), save('done', true)],
    onPeek: (_: string, { saved }: Bowl) => saved.get('done'),
  };
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent', agent } });
  await circle.until(ann.app.poke('twice'));
  await circle.pass(2_000);
  expect([bob.heard, ann.app.peek('/')]).toEqual([['on'], true]);
  expect(ann.named('failed')).toMatchObject([{ error: REPEATED }]);
});

test('data that a friend has published first, more hops, and `repeat: false` are no fault', async () => {
  const marks = { once: { schema: String, repeat: false } };
  const { circle, ann, bob, cat } = await circleOf('ann-bob bob-cat', { all: { form: 'agent', marks } });
  await bob.say('of both');
  await circle.until(ann.app.publish('line', 'further', 1));
  await circle.pass(2_000);
  await ann.say(['of both', 'further']);
  await ann.say(['same', 'same'], 'once');
  await circle.pass(2_000);
  expect([cat.heard.toSorted(), ann.named('failed')]).toEqual([['further', 'of both', 'same'], []]);
});
