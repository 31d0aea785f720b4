import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { systemClock } from '../../src/base/clock.ts';

const HOUR_MS = 3_600_000;
let rings = 0;
const ring = (): void => void (rings += 1);

beforeEach(() => {
  jest.useFakeTimers();
  rings = 0;
});
afterEach(() => {
  expect(jest.getTimerCount()).toBe(0);
  jest.useRealTimers();
});

/** The wall clock moves on, and timers stand still. */
function sleep(ms: number): void {
  jest.setSystemTime(Date.now() + ms);
}

test('a timer that came due while the computer slept rings within two seconds after it woke up, once', () => {
  systemClock.after(8 * HOUR_MS, ring);
  sleep(9 * HOUR_MS);
  jest.advanceTimersByTime(2_001);
  expect(rings).toBe(1);
  jest.advanceTimersByTime(9 * HOUR_MS);
  expect(rings).toBe(1);
});

test('the time that the computer slept counts for a timer that is not due yet', () => {
  systemClock.after(8 * HOUR_MS, ring);
  sleep(7 * HOUR_MS);
  jest.advanceTimersByTime(HOUR_MS - 10);
  expect(rings).toBe(0);
  jest.advanceTimersByTime(20);
  expect(rings).toBe(1);
});

test('a clock that is set back delays no timer', () => {
  systemClock.after(HOUR_MS, ring);
  sleep(-5 * HOUR_MS);
  jest.advanceTimersByTime(HOUR_MS);
  expect(rings).toBe(1);
});

test('a cancelled timer does not ring after a sleep', () => {
  systemClock.after(HOUR_MS, ring)();
  sleep(2 * HOUR_MS);
  jest.advanceTimersByTime(2 * HOUR_MS);
  expect(rings).toBe(0);
});
