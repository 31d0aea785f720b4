import { expect, test } from '@jest/globals';
import { CallClock } from '../../../../src/extensions/replicas/object/call-clock.ts';

const YEARS = [1970, 2001, 2026, 2027, 2060, 2300, 20_000].map((year) => Date.UTC(year, 5));

test.each(['ms', 'minutes'] as const)('in %s, a call sorts after one that its author saw, at any skew', (unit) => {
  for (const theirs of YEARS)
    for (const ours of [...YEARS, undefined]) {
      const [ann, bob] = [new CallClock(unit), new CallClock(unit)];
      const seen = Math.max(ann.next(theirs), ann.next(theirs), ann.next(theirs));
      bob.witness(seen);
      expect(bob.next(ours)).toBeGreaterThan(seen);
    }
});

test('a count is the time, and without a time a Lamport timestamp', () => {
  const now = Date.UTC(2026, 0, 2);
  const counts = [new CallClock('ms').next(now), new CallClock('minutes').next(now), new CallClock('ms').next()];
  expect(counts).toEqual([now, 1_440, 1]);
});

test('minutes stay within the one step that release 0.3 follows', () => {
  expect(new CallClock('minutes').next(Date.UTC(2300, 0))).toBe(2 ** 24);
});

test('hostile counts do not exhaust the clock, however often they are replayed', () => {
  const clock = new CallClock('ms');
  for (let replay = 0; replay < 100; replay += 1)
    for (let bits = 1; bits <= 53; bits += 1) clock.witness(2 ** bits - 1);
  expect(clock.next()).toBe(2 ** 48);
});
