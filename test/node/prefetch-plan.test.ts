import { expect, test } from '@jest/globals';
import { MAX_ROUNDS, planPrefetch, ROUND_MS } from '../../src/node/root/prefetch-plan.ts';
import { ManualClock } from '../support/clock.ts';

test.each([
  ['is ready at once', 1, 2],
  ['connects late', 6, 7],
  ['never gets ready', Infinity, MAX_ROUNDS],
])('a page that %s prefetches once, and not before its time', (_, readyAt, expected) => {
  const [clock, prefetched] = [new ManualClock(), [] as number[]];
  let round = 0;
  planPrefetch(
    clock,
    () => round >= readyAt,
    () => prefetched.push(round),
  );
  for (round = 1; round <= 2 * MAX_ROUNDS; round += 1) clock.advance(ROUND_MS);
  expect(prefetched).toEqual([expected]);
});
