/** The guard against an app that loads its defaults over the shared data of a store. */
import { expect, test } from '@jest/globals';
import { sharedPart } from '../../src/integrations/share/page/shared-part.ts';
import { StoreGuard } from '../../src/integrations/share/page/store-guard.ts';

const shared = { cards: [{ id: 'a', title: 'Milk' }] };
const defaults = { cards: [{ id: 'b', title: 'Welcome' }] };

function guardOf(data: unknown, isTouched = false): StoreGuard {
  const guard = new StoreGuard(() => isTouched, sharedPart(['toasts']));
  guard.shown(data);
  return guard;
}

test('only a page that a user has touched can remove an item', () => {
  expect([false, true].map((isTouched) => guardOf(shared, isTouched).refuses(defaults))).toEqual([true, false]);
});

test.each([
  ['change and add items', { cards: [{ id: 'a', title: 'Oat milk' }, ...defaults.cards] }],
  ['move an item', { cards: [], done: shared.cards }],
  ['give an item a new id', { cards: [{ id: 'c', title: 'Milk' }] }],
  ['drop a field of an item', { cards: [{ id: 'a' }] }],
])('an untouched page can %s', (_, data) => {
  expect(guardOf(shared).refuses(data)).toBe(false);
});

test('an untouched page can remove an item of a `local` list, and its next edit stands', () => {
  const guard = guardOf({ ...shared, toasts: [] });
  const edits = [
    { ...shared, toasts: ['Welcome back'] },
    { ...shared, toasts: [] },
    { cards: [...shared.cards, ...defaults.cards], toasts: [] },
  ];
  expect(edits.map((data) => guard.refuses(data))).toEqual([false, false, false]);
});

test('an item without a text does not pass for one with another id', () => {
  expect(guardOf([{ id: 'mine' }]).refuses([{ id: 'sample' }])).toBe(true);
});

test('a removal in place from a Map is noticed', () => {
  const data = new Map([['a', { id: 'a' }]]);
  const guard = guardOf(data);
  data.clear();
  expect(guard.refuses(data)).toBe(true);
});

test('an app that insists never has its way, and is left alone until the log changes', () => {
  const guard = guardOf(shared);
  const rounds = Array.from({ length: 9 }, () => [guard.refuses(defaults), guard.admits(shared)]);
  expect(rounds).toEqual([...Array(8).fill([true, true]), [true, false]]);
  expect([guard.refuses(defaults), guard.admits({ ...shared, title: 'Shop' })]).toEqual([true, true]);
});

test('a touch after the data were shown allows a removal', () => {
  let isTouched = false;
  const guard = new StoreGuard(() => isTouched, sharedPart([]));
  guard.shown(shared);
  isTouched = true;
  expect(guard.refuses(defaults)).toBe(false);
});
