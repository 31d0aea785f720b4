/** An update can read the messages that have waited in quarantine, and its handler ends the process at some. */
import { expect, test } from '@jest/globals';
import { circleOf, printed } from './circle.ts';

test('each is skipped after five deaths, and new messages follow the others', async () => {
  const marks = { later: { schema: String } };
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { marks } });
  await ann.say(['one', 'deadly', 'deadly too', 'two'], 'later');
  await circle.pass(2_000);
  await bob.close();
  await ann.say('new');
  const deaths: string[] = [];
  const handle = (text: string) => (text.startsWith('deadly') ? (deaths.push(text), new Promise(() => {})) : undefined);
  for (let starts = 0; starts < 20; starts += 1) {
    const { length } = deaths;
    await bob.start({ marks, handle });
    await circle.pass(2_000);
    if (deaths.length === length) break;
    await bob.kill();
  }
  await circle.pass(20_000);
  expect(deaths).toEqual([...Array(5).fill('deadly'), ...Array(5).fill('deadly too')]);
  expect([bob.heard, bob.told('poison')]).toEqual([
    ['one', 'two', 'new'],
    ['5', '5'],
  ]);
  printed.length = 0;
});

test('a new message waits for the quarantined ones, although each of those takes a write', async () => {
  const marks = { later: { schema: String } };
  const { circle, ann, bob } = await circleOf('ann-bob', { ann: { marks } });
  await ann.say(['one', 'two', 'three', 'four'], 'later');
  await circle.pass(2_000);
  await bob.close();
  await ann.say('new');
  await bob.start({ marks, handle: () => circle.nap(10_000) });
  await circle.pass(60_000);
  expect(bob.heard).toEqual(['one', 'two', 'three', 'four', 'new']);
  printed.length = 0;
});
