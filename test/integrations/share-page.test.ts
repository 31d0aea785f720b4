/** What a shared page does with its address and its storage, on stand-ins for the browser's objects. */
import { readFileSync } from 'node:fs';
import { compileFunction } from 'node:vm';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { HearsayError } from '../../src/base/errors.ts';
import { lateTexts } from '../../src/integrations/share/page/late-texts.ts';
import { reloadPage, takeLink } from '../../src/integrations/share/page/page-address.ts';
import { StoreDefaults } from '../../src/integrations/share/page/store-defaults.ts';
import { textOfError } from '../../src/integrations/share/texts.ts';

describe("a page's address", () => {
  const LINK = 'hearsay:invite?v=3&i=secret';

  function pageAt(href: string, loaded = href) {
    const calls: string[] = [];
    const location = { href, replace: (url: string) => calls.push(`load ${url}`), reload: () => calls.push('reload') };
    const native = { state: null, replaceState: (_: unknown, __: string, url: string) => (location.href = url) };
    // A monitor wraps the method.
    const replaceState = (...given: Parameters<typeof native.replaceState>): void => {
      calls.push(`from ${location.href}`);
      native.replaceState(...given);
    };
    const history = Object.assign(Object.create(native) as typeof native, { replaceState });
    const entry = { name: loaded, toJSON: () => ({ name: loaded, duration: 7 }) };
    return { location, history, performance: { getEntriesByType: () => [entry] }, entry, calls };
  }

  test.each(['https://a.example/?q', 'https://a.example//'])('%s is loaded anew without its link', (address) => {
    const page = pageAt(`${address}#/${LINK}`);
    const keep = jest.fn((_link: string) => true);
    takeLink(keep, page);
    expect(keep).toHaveBeenCalledWith(`/${LINK}`);
    expect(page.calls).toEqual([`from ${address}`, `load ${address}`]);
    expect([page.entry.name, page.entry.toJSON()]).toEqual([address, { name: address, duration: 7 }]);
  });

  test.each([
    { why: 'the link would not outlast that', loaded: `https://a.example/#${LINK}`, isKept: false },
    { why: 'the link has come after the load', loaded: 'https://a.example/', isKept: true },
  ])('is not loaded anew if $why', ({ loaded, isKept }) => {
    const page = pageAt(`https://a.example/#${LINK}`, loaded);
    takeLink(() => isKept, page);
    expect(page.calls).toEqual(['from https://a.example/']);
    expect(JSON.stringify(page)).not.toContain('secret');
  });

  test("is cut out of a monitor's report by the filter in the guide", () => {
    const guide = readFileSync(new URL('../../docs/extensions/share/README.md', import.meta.url), 'utf8');
    const withoutLinks = compileFunction(`return ${/const withoutLinks = (.*)/.exec(guide)![1]}`)() as (
      text: string,
    ) => string;
    const urls = [LINK, `/${encodeURIComponent(LINK)}`].map((link) => `https://a.example/#${link}`);
    const report = JSON.stringify({ urls, stack: `at ${urls[0]}\nat draw` });
    expect(JSON.parse(withoutLinks(report))).toEqual({
      urls: ['https://a.example/#hearsay:invite', 'https://a.example/#/hearsay:invite'],
      stack: 'at https://a.example/#hearsay:invite\nat draw',
    });
  });

  test("keeps the app's own fragment, also at a reload, before which it drops a form's data", () => {
    const page = pageAt('https://a.example/#/cards');
    takeLink(() => true, page);
    reloadPage(page);
    expect(page.calls).toEqual(['from https://a.example/#/cards', 'reload']);
  });
});

describe('the state after signing out', () => {
  const items = new Map<string, string>();
  const localStorage = { getItem: (key: string) => items.get(key) ?? null, setItem: items.set.bind(items) };
  const before = Object.getOwnPropertyDescriptor(globalThis, 'localStorage');
  beforeEach(() => {
    items.clear();
    Object.defineProperty(globalThis, 'localStorage', { value: localStorage, configurable: true });
  });
  afterEach(() => {
    if (before === undefined) Reflect.deleteProperty(globalThis, 'localStorage');
    else Object.defineProperty(globalThis, 'localStorage', before);
  });
  const load = (initial: unknown, isFresh = false): StoreDefaults =>
    new StoreDefaults('trip', initial, { isInferred: true, isFresh });

  test('is the one from before the app had stored anything, and is empty in a field that is newer', () => {
    load({ note: 'Welcome', owes: {} }, true);
    const { value, doubtfulWords } = load({ note: 'Under the pot', owes: { Bob: 3 }, title: 'Rome' });
    expect([value, doubtfulWords]).toEqual([{ note: 'Welcome', owes: {}, title: '' }, []]);
  });

  test('has no value of a store that had loaded data at the first run', () => {
    const initial = { note: 'Under the pot', pin: 4711, on: new Date(7), cards: [{ text: 'Pack' }, { id: 'x7' }] };
    const { value, doubtfulWords } = load(initial);
    expect(JSON.stringify(value)).not.toMatch(/pot|4711|007Z|Pack|x7/);
    expect(doubtfulWords).toEqual([]);
  });

  test('names the keys and ids that stay, since they may be the user’s', () => {
    expect(load({ owes: { Bob: 3 }, lists: [{ id: 'rome' }] }).doubtfulWords).toEqual(['Bob', 'rome']);
  });

  test('is the given one, if the app has named it', () => {
    const { value, doubtfulWords } = new StoreDefaults('trip', { a: { b: 'c' } }, { isInferred: false, isFresh: true });
    expect([value, doubtfulWords, items.size]).toEqual([{ a: { b: 'c' } }, [], 0]);
  });
});

test.each([
  ['browserFull', 'QuotaExceededError'],
  ['storageBlocked', 'SecurityError'],
])('the bar has the text %s for a database that fails with a %s', (key, name) => {
  const cause = Object.assign(new Error('Failed.'), { name });
  const error = new HearsayError('HEARSAY_STORE_FAILED', { field: 'dir', message: 'Failed.', cause });
  expect(textOfError(error, true)).toBe(key);
});

describe('the texts that came too late for a fresh start', () => {
  const milk = { id: 'milk-id', title: 'Milk', isDone: false };
  const nails = { id: 'nails-id', title: 'Nails', tags: ['shed'] };
  const of = (id: string) => ({ item: { id, address: `at ${id}`, action: 'edited' } }) as const;

  test.each([
    { what: 'a new item', cards: [milk, nails], own: [of('nails-id')], texts: ['Nails', 'shed'] },
    { what: 'a new title', cards: [{ ...milk, title: 'Oat milk' }], own: [of('milk-id')], texts: ['Oat milk'] },
    { what: 'a tick', cards: [{ ...milk, isDone: true }], own: [of('milk-id')], texts: ['Milk'] },
    { what: 'a change of several items', cards: [milk, 'Glue'], own: [{}], texts: ['Glue'] },
    { what: "somebody else's item", cards: [milk, nails], own: [of('milk-id')], texts: [] },
    { what: 'an item that the new group has removed since', cards: [milk], own: [{}], texts: [] },
  ])('of $what are $texts', ({ cards, own, texts }) => {
    expect(lateTexts({ cards }, [{ cards: [milk] }, { cards: [] }], own)).toEqual(texts);
  });
});
