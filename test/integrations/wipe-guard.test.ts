/** The limits of the guard against an app that loads its defaults over the shared data. */
import { expect, test } from '@jest/globals';
import { WipeGuard } from '../../src/integrations/share/page/wipe-guard.ts';

const shared = { cards: [{ id: 'a', title: 'Milk' }] };
const defaults = { cards: [{ id: 'b', title: 'Welcome' }] };

function guardAt(nowMs: number, isTouched = false): WipeGuard {
  const guard = new WipeGuard(() => isTouched);
  guard.shown(shared, nowMs);
  return guard;
}

test('an untouched page cannot remove an item for 30 s after it first showed the log', () => {
  const guard = guardAt(1_000);
  guard.shown(shared, 20_000);
  expect([30_999, 31_000].map((nowMs) => guard.refuses(defaults, nowMs))).toEqual([true, false]);
});

test('a page that a user has touched can remove an item at once', () => {
  expect(guardAt(0, true).refuses(defaults, 0)).toBe(false);
});

test('an untouched page can change and add items', () => {
  expect(guardAt(0).refuses({ cards: [{ id: 'a', title: 'Oat milk' }, ...defaults.cards] }, 0)).toBe(false);
});

test('an app that removes an item for the fourth time has its way', () => {
  const guard = guardAt(0);
  expect([1, 2, 3, 4].map((nowMs) => guard.refuses(defaults, nowMs))).toEqual([true, true, true, false]);
});
