import { expect, test } from '@jest/globals';
import { NEVER, Subject } from 'rxjs';
import { processClock } from '../../src/base/clock.ts';
import { DRAIN_POLL_MS } from '../../src/transport/link-core/liveness.ts';
import { ManualClock } from './clock.ts';
import { inTime } from './in-time.ts';
import { turn, until } from './until.ts';

test('`until` quotes a condition that never holds', async () => {
  const guests: string[] = [];
  await expect(until(() => guests.length > 0, NEVER, 0)).rejects.toThrow('guests.length > 0');
});

test('`until` notices a condition that holds only during one change, and unsubscribes', async () => {
  const changes = new Subject<void>();
  let count = 0;
  const waiting = until(() => count === 1, changes);
  for (; count < 3; count += 1) changes.next();
  await waiting;
  expect(changes.observed).toBe(false);
});

test('`inTime` holds the clock during long work, and while a link waits for its buffer to drain', async () => {
  const clock = new ManualClock(0);
  const work = async (): Promise<number> => {
    for (let i = 0; i < 200; i += 1) await turn();
    await new Promise<void>((resolve) => processClock.after(DRAIN_POLL_MS, resolve));
    return clock.now();
  };
  expect(await inTime(clock, work())).toBe(500);
});

test('two calls of `inTime` do not take each other for work', async () => {
  const clock = new ManualClock(0);
  const pass = (ms: number) => inTime(clock, new Promise<void>((resolve) => clock.after(ms, resolve)));
  await Promise.all([pass(5_000), pass(9_000)]);
  expect(clock.now()).toBeGreaterThanOrEqual(9_000);
});
