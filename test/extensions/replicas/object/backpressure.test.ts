import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, withGossip } from '../../../../src/index.ts';
import { befriend, TestNetwork } from '../../../support/nodes.ts';
import { until } from '../../../support/until.ts';
import { eventsOf } from './shared.ts';

/** More than the exchange's log holds. */
const CALLS = 18_000;

test('a slow object gets every call of a greeting that is longer than the log of rumors', async () => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob')];
  // Unsigned calls, because signing would take most of this test's time.
  const marks = defineMarks({ add: z.unknown() });
  const calls = Array.from({ length: CALLS }, (_, n) => marks.answer('add', { count: n + 1, nonce: 0, data: n }));
  await ann.run('sum', withGossip({ onWatch: () => calls }, { marks }));

  let [count, release] = [0, (): void => undefined];
  const released = new Promise<void>((resolve) => (release = resolve));
  const add = (_n: number): Promise<void> | undefined => ((count += 1) === 1 ? released : undefined);
  const app = await bob.run('sum', withGossip({ add }, { methods: { add: z.number() }, replay: false, hops: 1 }));
  const lagged = eventsOf(app, 'lagged');
  // It may resolve only when Bob's agent moves again.
  const met = befriend(ann, bob);
  // The object stands still until the network does.
  for (let quiet = 0, traffic = -1; quiet < 100 || count === 0; traffic = network.traffic) {
    await new Promise(setImmediate);
    quiet = network.traffic === traffic ? quiet + 1 : 0;
  }
  release();
  await met;
  await until(() => count === CALLS || lagged.length > 0, app.changed$);
  expect([count, lagged]).toEqual([CALLS, []]);
});
