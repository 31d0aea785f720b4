/** Under `pass`, a message waits for a proxy or is refused, and its author does not publish it by choice. */
import { expect, test } from '@jest/globals';
import { NO_HOST } from '../../../src/base/wrapper-host.ts';
import { marks, wireOf } from '../../wrapper/wrapped.ts';
import { readHeld } from '../../../src/wrapper/saved/held-rumor-format.ts';
import { rumorOf } from '../../wrapper/core/names.ts';
import { circleOf, lines, printed, type Person } from './circle.ts';

const STEM = { pass: 'stem', hops: 3 };
const exposures = (one: Person) => one.named('pass-hides-nothing').length;

test.each([true, 'stem'])('under %p, a line waits for an absent friend, also across a restart', async (pass) => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { ...STEM, pass } });
  await bob.close();
  await ann.say('secret');
  await circle.pass(300_000);
  expect([ann.app.status.unconfirmed, ann.named('no-proxy').length]).toEqual([1, 1]);
  await ann.close();
  await ann.start();
  await circle.pass(300_000);
  await bob.start();
  await circle.pass(300_000);
  expect([bob.heard, exposures(ann), ann.told('stranded')]).toEqual([['secret'], 0, ['closed 1']]);
  expect(ann.app.status.unconfirmed).toBe(0);
});

test.each([true, 'stem'])('under %p, a close right after `publish` hands the lines on', async (pass) => {
  const { circle, ann, bob } = await circleOf('ann-bob ann-cat bob-cat', { all: { ...STEM, pass } });
  printed.length = 0;
  await circle.until(Promise.all([...lines(12).map((text) => ann.app.publish('line', text)), ann.node.close()]));
  await circle.pass(300_000);
  expect([bob.heard.toSorted(), ann.told('stranded'), printed]).toEqual([lines(12).toSorted(), [], []]);
});

test('the close of the app alone counts the lines that no proxy has', async () => {
  const { circle, ann } = await circleOf('ann-bob', { all: STEM });
  await circle.until(Promise.all(lines(3).map((text) => ann.app.publish('line', text))).then(() => ann.app.close()));
  expect(ann.counted('stranded')).toBe(3);
});

test('a burst beyond the quota of the only proxy arrives through that proxy', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: STEM, bob: { limits: { maxHeld: 16 } } });
  await ann.say(lines(30));
  await circle.pass(900_000);
  expect([bob.heard.toSorted(), exposures(ann)]).toEqual([lines(30).toSorted(), 0]);
});

test('a line beyond `maxHeld` is refused, after a warning', async () => {
  const { ann } = await circleOf('ann', { ann: { ...STEM, limits: { maxHeld: 5 } } });
  await ann.say(lines(5));
  await expect(ann.say('one more')).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED' });
  expect([ann.named('many-held').length, exposures(ann)]).toEqual([1, 0]);
});

test('a line with one hop is refused', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: STEM });
  const refusal = { code: 'HEARSAY_BAD_DATA', field: 'hops' };
  await expect(circle.until(ann.app.publish('line', 'near', 1))).rejects.toMatchObject(refusal);
  await circle.pass(120_000);
  expect(bob.heard).toEqual([]);
});

test('an update that turns `pass` on refuses lines while the user has one hop', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob');
  await circle.until(ann.app.configure({ hops: 1 }));
  await ann.close();
  await ann.start(STEM);
  await expect(ann.say('exposed')).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'hops' });
  await circle.until(ann.app.configure({ hops: 3 }));
  await ann.say('hidden');
  await circle.pass(120_000);
  expect(bob.heard).toEqual(['hidden']);
});

test('a held line is stranded in another network', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { ...STEM, network: 'firm' } });
  await bob.close();
  await ann.say('secret');
  await ann.close();
  for (const one of [ann, bob]) await one.start({ network: 'town' });
  await ann.say('public');
  await circle.pass(300_000);
  expect([bob.heard, ann.told('stranded').at(-1)]).toEqual([['public'], 'other-network 1']);
});

test('a line that a proxy has taken is no known loss in another network', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob bob-cat', { all: { ...STEM, network: 'firm' } });
  await ann.say('passed');
  await ann.close();
  await ann.start({ network: 'town' });
  await circle.pass(300_000);
  expect([bob.heard, ann.told('stranded'), printed]).toEqual([['passed'], ['unacknowledged 1'], []]);
});

test.each([true, false])('an entry of 0.12, which names no network, is ours only in the first one: %s', (isFirst) => {
  const entry = { rumor: wireOf('hi', 2), successor: null, deadlineMs: 0, delivered: false };
  const bowl = {
    agent: 'rumors',
    saved: new Map([[`/~/gossip/held/${rumorOf(1)}`, entry]]),
    limits: { maxPayloadBytes: 1_000 },
    host: { ...NO_HOST, enteredNetwork: { fingerprint: 'this', isFirst } },
  };
  expect(readHeld({ marks }, bowl as never).entries).toMatchObject([{ hops: 2, isForeign: !isFirst }]);
});
