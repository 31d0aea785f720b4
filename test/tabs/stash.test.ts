import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { LocalStash } from '../../src/tabs/stash.ts';
import type { Unsaved } from '../../src/base/unsaved.ts';

const QUOTA_CHARS = 1_000;

beforeEach(() => {
  const entries: Record<string, string> = Object.create({
    getItem: (key: string) => entries[key] ?? null,
    removeItem: (key: string) => delete entries[key],
    setItem(key: string, text: string) {
      if (Object.values({ ...entries, [key]: text }).join('').length > QUOTA_CHARS) throw new Error('Full.');
      entries[key] = text;
    },
  });
  Object.defineProperty(globalThis, 'localStorage', { value: entries, configurable: true });
});

afterEach(() => {
  Reflect.deleteProperty(globalThis, 'localStorage');
  jest.restoreAllMocks();
});

const newPage = (): LocalStash => new LocalStash('dir', 'app');
const saying = (...lines: string[]): Unsaved => ({ edits: [], calls: lines.map((line) => ['say', line]) });
const stashedLines = (reader = newPage()): unknown[] => reader.read().calls.map(([, line]) => line);

function killAfter(writes: number, work: () => void): void {
  const storage = Object.getPrototypeOf(Reflect.get(globalThis, 'localStorage'));
  let left = writes;
  for (const name of ['setItem', 'removeItem']) {
    const original = storage[name];
    storage[name] = (...given: string[]) => left-- > 0 && original(...given);
  }
  work();
  left = Infinity;
}

test('a change that a page stashes while the holder takes its entry stays for the next read', () => {
  const [closing, holder] = [newPage(), newPage()];
  closing.put(saying('first'));
  const inherited = holder.read();
  closing.put(saying('first', 'last'));
  inherited.taken();
  expect([stashedLines(holder), closing.taken()]).toEqual([['first', 'last'], undefined]);

  holder.read().taken();
  expect([stashedLines(holder), closing.taken()]).toEqual([[], saying('first', 'last')]);
});

test("of a store's edit that its page extends while the holder takes it, only the extension is left", () => {
  const [closing, holder] = [newPage(), newPage()];
  closing.put({ edits: [['a', 'ab']], calls: [] });
  const inherited = holder.read();
  closing.put({ edits: [['a', 'abc', 2]], calls: [] });
  inherited.taken();
  expect([newPage().read().edits, closing.taken()?.edits]).toEqual([[['ab', 'abc', 2]], [['a', 'ab']]]);

  closing.put({ edits: [['ab', 'abc']], calls: [] });
  expect([newPage().read().edits, closing.taken()]).toEqual([[['ab', 'abc']], undefined]);
});

test('a replaced entry keeps its place among those of other pages', () => {
  const [earlier, later] = [newPage(), newPage()];
  let nowMs = 1_000;
  jest.spyOn(Date, 'now').mockImplementation(() => (nowMs += 1));
  earlier.put(saying('a'));
  later.put(saying('c'));
  earlier.put(saying('a', 'b'));
  expect([stashedLines(), stashedLines(earlier)]).toEqual([['a', 'b', 'c'], ['c']]);
});

test('replacing an entry needs no room for two, and keeps the old one if the new one does not fit', () => {
  const [page, long] = [newPage(), 'x'.repeat(0.6 * QUOTA_CHARS)];
  page.put(saying(long));
  page.put(saying(long, 'fits'));
  page.put(saying(long, 'fits', long));
  expect(stashedLines()).toEqual([long, 'fits']);

  page.put(saying());
  expect([stashedLines(), page.isEmpty]).toEqual([[], true]);
});

test.each([
  [0, ['a']],
  [1, ['a', 'b']],
])('a page that is killed after %i writes of a replacement leaves its changes once', (writes, lines) => {
  const page = newPage();
  page.put(saying('a'));
  killAfter(writes, () => page.put(saying('a', 'b')));
  expect(stashedLines()).toEqual(lines);
  newPage().read().taken();
  expect(stashedLines()).toEqual([]);
});

test.each([
  [1, 1],
  [2, 2],
  [3, 2],
])('a page that is killed after %i writes at a full storage leaves %i changes, and no loss', (writes, count) => {
  const [page, long] = [newPage(), 'x'.repeat(0.6 * QUOTA_CHARS)];
  page.put(saying(long));
  killAfter(writes, () => page.put(saying(long, 'b')));
  expect([stashedLines().length, 'loss' in newPage().read()]).toEqual([count, false]);
});

test('at a full storage, a change that a page stashes while the holder takes its entry stays, too', () => {
  const [closing, holder, long] = [newPage(), newPage(), 'x'.repeat(0.6 * QUOTA_CHARS)];
  closing.put(saying(long));
  const inherited = holder.read();
  closing.put(saying(long, 'last'));
  inherited.taken();
  expect([stashedLines(holder), holder.read().loss]).toEqual([[long, 'last'], undefined]);
});

test('an entry that was replaced in place, and that a slow holder deletes unread, counts as lost', () => {
  const [closing, long] = [newPage(), 'x'.repeat(0.6 * QUOTA_CHARS)];
  const storage = Reflect.get(globalThis, 'localStorage');
  closing.put(saying(long));
  const [key] = Object.keys(storage);
  closing.put(saying(long, 'last'));
  storage.removeItem(key!);
  expect(newPage().read().loss).toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
});

test.each([[[]], [['a']]])(
  'a change that does not fit behind %j counts as lost until its page has saved it',
  (lines) => {
    const page = newPage();
    expect([page.put(saying(...lines)), page.put(saying(...lines, 'x'.repeat(QUOTA_CHARS)))]).toEqual([true, false]);
    expect([stashedLines(), newPage().read().loss]).toMatchObject([lines, { code: 'HEARSAY_STORE_FAILED' }]);
    page.put(saying());
    expect(newPage().read().loss).toBeUndefined();
  },
);

test('entries of release 0.8 are read beside the newer ones', () => {
  for (const page of '12')
    Reflect.get(globalThis, 'localStorage').setItem(
      `hearsay-unsaved/"dir"app1000-${page}`,
      JSON.stringify(saying(page)),
    );
  newPage().put(saying('3'));
  expect(stashedLines()).toEqual(['1', '2', '3']);
});
