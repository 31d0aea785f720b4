/** The writes of a page that reach its shared keys. */
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { KeyGuard, WIPE_DELAY_MS, type GuardedPage } from '../../src/integrations/share/page/key-guard.ts';
import { sharedPart } from '../../src/integrations/share/page/shared-part.ts';
import { textOf, valueOf } from '../../src/integrations/stores/storage-state.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function open(value: unknown, given: Partial<GuardedPage> = {}) {
  let text = textOf(value);
  const edits: unknown[] = [];
  const hooks = { sharedPartOf: sharedPart(['app.toasts']), cleared: jest.fn() };
  const page = { isGuarded: true, isTouched: true, isLeaving: false, ...hooks, ...given };
  const take = (_key: string, next: string | undefined): void => {
    if (next !== text) edits.push(valueOf(next));
    text = next;
  };
  const guard = new KeyGuard({ owns: () => true, keys: () => ['app'], read: () => text, write: take }, page);
  const write = (...values: unknown[]): void => values.forEach((next) => guard.write('app', textOf(next)));
  const settled = (): unknown[] => (jest.advanceTimersByTime(WIPE_DELAY_MS), edits);
  return { guard, page, edits, write, settled, read: () => valueOf(guard.read('app')) };
}

test('an untouched page removes an item of a `local` list for good', () => {
  const { write, settled } = open({ cards: ['a'], toasts: ['Welcome back'] }, { isTouched: false });
  write({ cards: ['a'], toasts: [] });
  expect(settled()).toEqual([{ cards: ['a'], toasts: [] }]);
});

test.each([
  { after: 'nothing', writes: [], isTouched: true, calls: 1 },
  { after: 'an empty list', writes: [[]], isTouched: true, calls: 1 },
  { after: 'all items but one', writes: [['a', 'b']], isTouched: true, calls: 0 },
  { after: 'nothing', writes: [], isTouched: false, calls: 0 },
])(
  'a page that clears, and writes $after, is told $calls times (touched: $isTouched)',
  ({ writes, isTouched, calls }) => {
    const { guard, page, write } = open(['a', 'b', 'c'], { isTouched });
    guard.clear('app');
    write(...writes);
    jest.runAllTicks();
    expect(page.cleared).toHaveBeenCalledTimes(calls);
  },
);

describe.each<[string, (...texts: string[]) => unknown]>([
  ['items with ids', (...texts) => texts.map((text) => ({ id: `id-${text}`, text }))],
  ['items without ids', (...texts) => texts.map((text) => ({ status: 'open', text }))],
  ['strings', (...texts) => texts],
  ['numbers', (...texts) => texts.map((text) => text.charCodeAt(0))],
  ['cards in a column', (...texts) => ({ filter: 'all', columns: [{ id: 'todo', cards: texts }] })],
  ['a record', (...texts) => Object.fromEntries(texts.map((text) => [text, { id: text }]))],
  ['a record of amounts', (...texts) => Object.fromEntries(texts.map((text) => [text, 2]))],
])('a key with %s', (_, data) => {
  test.each([true, false])('that is emptied and filled item by item has no edit (touched: %p)', (isTouched) => {
    const { write, settled } = open(data('a', 'b', 'c'), { isTouched });
    write(data(), data('a'), data('a', 'b'), data('a', 'b', 'c'));
    expect(settled()).toEqual([]);
  });

  test('loses one item at once, and its last one after the delay', () => {
    const { write, read, edits, settled } = open(data('a', 'b'));
    write(data('a'), data());
    expect([read(), edits]).toEqual([data(), [data('a')]]);
    expect(settled()).toEqual([data('a'), data()]);
  });

  test('keeps what an untouched page removed, also through its user’s later edits', () => {
    const { page, write, read, settled } = open(data('a', 'b'), { isTouched: false });
    write(data());
    page.isTouched = true;
    write(data('c'), data('c', 'd'), data('d'));
    expect([read(), settled().at(-1)]).toEqual([data('d'), data('a', 'b', 'd')]);
  });

  test.each([true, false])('is cleared for the page alone (guarded: %p)', (isGuarded) => {
    const { guard, write, read, settled } = open(data('a', 'b'), { isGuarded });
    guard.clear('app');
    expect([read(), guard.keys()]).toEqual([undefined, []]);
    write(data());
    expect(settled()).toEqual([]);
    write(data('c'));
    expect(settled()).toEqual([data('a', 'b', 'c')]);
  });

  test('can be saved by a clear and a write in one turn', () => {
    const { guard, write, edits } = open(data('a', 'b'));
    guard.clear('app');
    write(data('b'));
    expect(edits).toEqual([data('b')]);
  });
});

test('a new item does not replace a withheld one that has its number', () => {
  const { guard, write, settled } = open([{ id: 1, text: 'bread' }]);
  guard.clear('app');
  settled();
  write([{ id: 1, text: 'milk' }], [{ id: 1, text: 'oat milk' }]);
  expect(settled().at(-1)).toEqual(['bread', 'oat milk'].map((text) => ({ id: 1, text })));
});

test.each([[['a']], ['a note']])('removeItem of %p is an edit only in a touched page', (value) => {
  const pages = [true, false].map((isTouched) => open(value, { isTouched }));
  for (const { write } of pages) write(undefined);
  expect(pages.map(({ settled }) => settled().length)).toEqual([1, 0]);
});

test.each([{ isLeaving: true }, { isGuarded: false, isTouched: false }])('a wipe does not wait with %p', (page) => {
  const { write, edits } = open(['a'], page);
  write([]);
  expect(edits).toEqual([[]]);
});

test.each([true, false])('a wipe counts as withheld only in an untouched page (touched: %p)', (isTouched) => {
  const { guard, write } = open(['a', 'b'], { isTouched });
  write([]);
  expect(guard.isWithholding).toBe(!isTouched);
});
