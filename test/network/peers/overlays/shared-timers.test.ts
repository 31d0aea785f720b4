import { expect, test } from '@jest/globals';
import { SharedTimers } from '../../../../src/network/peers/overlays/shared-timers.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { ManualClock } from '../../../support/clock.ts';

function timers(): { clock: ManualClock; shared: SharedTimers; fired: string[] } {
  const clock = new ManualClock();
  return { clock, shared: new SharedTimers(clock, seededRandom(1)), fired: [] };
}

test('many timers of a minute fire in a few turns, none too early, and none more than 10 s late', () => {
  const { clock, shared } = timers();
  const startedMs = clock.now();
  const late: number[] = [];
  for (let delayMs = 60_000; delayMs < 90_000; delayMs += 100)
    shared.after(delayMs, () => late.push(clock.now() - startedMs - delayMs));
  expect(clock.timers).toBeLessThanOrEqual(4);
  clock.advance(100_000);
  expect(late).toHaveLength(300);
  expect(Math.min(...late)).toBeGreaterThanOrEqual(0);
  expect(Math.max(...late)).toBeLessThan(10_000);
});

test('short timers are on time', () => {
  const { clock, shared, fired } = timers();
  shared.after(10_000, () => fired.push('short'));
  clock.advance(9_999);
  expect(fired).toEqual([]);
  clock.advance(1);
  expect(fired).toEqual(['short']);
});

test('a cancelled timer does not fire, not even if another one of its turn cancels it, and none is left over', () => {
  const { clock, shared, fired } = timers();
  const cancel = shared.after(60_000, () => fired.push('cancelled'));
  shared.after(60_000, () => {
    fired.push('first');
    cancelSecond();
  });
  const cancelSecond = shared.after(60_000, () => fired.push('second'));
  cancel();
  clock.advance(70_000);
  expect(fired).toEqual(['first']);
  shared.after(60_000, () => undefined)();
  expect(clock.timers).toBe(0);
});
