/** `storageState` over a stand-in for a page's storage. test/browser drives it in Chromium. */
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import type { AgentEvent } from '../../src/base/agent.ts';
import { KeyVersions } from '../../src/integrations/share/page/key-versions.ts';
import { storageState, type StorageState } from '../../src/integrations/stores/index.ts';
import { hookedStorageState } from '../../src/integrations/stores/storage-state.ts';
import type { StateRules } from '../../src/extensions/replicas/state/shared-store.ts';
import { stateForm } from '../../src/extensions/replicas/state/state-form.ts';
import { exchange, OfflineDevice } from '../extensions/replicas/layer/offline-device.ts';
import { StoreDevice, type Loose } from '../extensions/replicas/state/store-device.ts';
import { pageStorage } from './page-storage.ts';

const page: Loose = globalThis;
const opened: StorageState[] = [];
let fake: ReturnType<typeof pageStorage>;

beforeEach(() => void (fake = pageStorage()));

afterEach(() => {
  for (const state of opened.splice(0)) state.close();
  fake[Symbol.dispose]();
});

type Options = Partial<StateRules<object>> & { readonly keys?: string[] | RegExp };

/** Ann's page shares the key `app`. Bob has a store of the same data. */
function start(value: unknown, { keys = ['app'], ...rules }: Options = {}) {
  if (value !== undefined) page.localStorage.setItem('app', JSON.stringify(value));
  const state = storageState(keys);
  opened.push(state);
  const ann = new OfflineDevice('ann', stateForm({}, { state, existing: 'share', ...rules }));
  const bob = new StoreDevice('bob', {}, rules);
  const sync = (): Loose => (ann.replica.update(), exchange(ann.save(), bob), bob.value.app);
  sync();
  const read = (): Loose => JSON.parse(page.localStorage.getItem('app'));
  const write = (next: unknown): void => page.localStorage.setItem('app', JSON.stringify(next));
  return { state, ann, bob, sync, read, write, friend: (edit: (all: Loose) => unknown) => (bob.edit(edit), sync()) };
}

const stored = (): Loose => JSON.parse(page.localStorage.app);
const named = (events: readonly AgentEvent[], name: string) => events.filter((event) => event.name === name);

describe.each([
  ['with ids', (text: string) => ({ id: text, text, done: false })],
  ['without ids', (text: string) => ({ text, done: false })],
  ['that are strings', (text: string) => text],
])('a stale page with items %s', (_, item) => {
  const items = (...texts: string[]) => texts.map((text) => item(text));

  test('adds and removes its own, again and again, and keeps a friend’s', () => {
    const { read, write, sync, friend } = start(items('a', 'b'));
    friend(({ app }) => app.push(item('bob')));
    expect([read(), stored()]).toEqual([items('a', 'b'), items('a', 'b', 'bob')]);
    write(items('a', 'b', 'c'));
    expect(sync()).toEqual(expect.arrayContaining(items('a', 'b', 'bob', 'c')));
    write(items('b', 'c'));
    sync();
    write(items('b'));
    expect([sync(), stored(), read()]).toEqual([items('b', 'bob'), items('b', 'bob'), items('b')]);
  });

  test('does not take a friend’s new item for one that both remove', () => {
    const { write, sync, friend } = start(items('a', 'b', 'c'));
    friend(({ app }) => app.splice(1, 1, item('bob')));
    write(items('a', 'c'));
    expect(sync()).toEqual(items('a', 'bob', 'c'));
  });

  test('removes by removeItem only what it has seen', () => {
    const remove = (): void => page.localStorage.removeItem('app');
    const { read, write, sync, friend } = start(items('a'));
    friend(({ app }) => app.push(item('bob')));
    remove();
    expect([sync(), stored(), read()]).toEqual([items('bob'), items('bob'), null]);
    write(items('c'));
    expect(sync()).toEqual(items('bob', 'c'));
    remove();
    write(items('c', 'd'));
    expect(sync()).toEqual(items('bob', 'c', 'd'));
  });

  test.each([undefined, null])('that has read %s joins its list with a friend’s', (value) => {
    const { write, sync, friend } = start(value);
    friend((all) => (all.app = items('bob')));
    write(items('a'));
    expect(sync()).toEqual(items('bob', 'a'));
  });

  test('adds to a list whose key a friend has removed', () => {
    const { write, sync, friend } = start(items('a'));
    expect([friend((all) => delete all.app), page.localStorage.app]).toEqual([undefined, undefined]);
    write(items('a', 'b'));
    expect(sync()).toEqual(items('b'));
  });
});

test('a stale page’s counter adds up, its text merges, and its local field stays', () => {
  const rules = { counters: ['app.likes'], text: ['app.note'], local: ['app.tab'] };
  const { write, sync, friend } = start({ likes: 1, note: 'milk', tab: 1 }, rules);
  friend(({ app }) => Object.assign(app, { likes: 2, note: 'oat milk' }));
  write({ likes: 2, note: 'milk, eggs', tab: 2 });
  sync();
  write({ likes: 3, note: 'milk, eggs!', tab: 2 });
  expect(sync()).toEqual({ likes: 4, note: 'oat milk, eggs!' });
  expect(stored()).toEqual({ likes: 4, note: 'oat milk, eggs!', tab: 2 });
});

test('a stale page changes another field of an item without an id, or hears that it could not', () => {
  const todo = (text: string, done = false, stars = 0) => ({ text, done, stars });
  const { ann, write, sync, friend } = start([todo('a'), todo('b')]);
  friend(({ app }) => ([app[0].stars, app[1].text] = [5, 'bob']));
  write([todo('a', true), todo('b', true)]);
  expect(sync()).toEqual([todo('a', true, 5), todo('bob')]);
  expect(named(ann.events, 'call-rejected')).toMatchObject([{ reason: 'gone' }]);
});

test('a stale page removes an item that a friend has moved, but none that a friend has written in', () => {
  const note = (id: string, text = '') => ({ id, text });
  const { state, write, sync, friend } = start([note('empty'), note('typed'), note('kept', 'x'), note('moved')]);
  friend(({ app }) => ((app[1].text = 'Berry'), app.unshift(app.pop())));
  write([note('kept', 'x')]);
  expect(sync()).toEqual([note('typed', 'Berry'), note('kept', 'x')]);
  state.show();
  write([note('kept', 'x')]);
  expect(sync()).toEqual([note('kept', 'x')]);
});

test('a page that lists its keys sees those of its view, and none of hearsay', () => {
  Object.assign(page.localStorage, { token: 'secret', 'hearsay-share': '1' });
  const { state, friend } = start(['a'], { keys: /^app/ });
  const listed = () => Array.from(page.localStorage, (_, at) => page.localStorage.key(at));
  friend((all) => (all.app2 = ['bob']));
  expect([listed(), page.localStorage.key(2)]).toEqual([['token', 'app'], null]);
  state.show();
  expect(listed()).toEqual(['token', 'app', 'app2']);
  state.close();
  expect(listed()).toContain('hearsay-share');
});

test('a stale page does not remove a key whose object a friend has changed', () => {
  const { sync, friend } = start({ id: 'rent', amount: 1 }, { counters: ['app.amount'] });
  friend(({ app }) => (app.amount = 2));
  page.localStorage.removeItem('app');
  expect([sync(), stored()]).toEqual(Array(2).fill({ id: 'rent', amount: 2 }));
});

test('one turn may write a key that is behind, and one that is not', () => {
  const { bob, write, sync, friend } = start(['a'], { keys: /^(app|name)$/g });
  friend(({ app }) => app.push('bob'));
  page.localStorage.setItem('name', 'Trip');
  write(['a', 'b']);
  page.localStorage.setItem('name', 'Our trip');
  sync();
  expect(bob.value).toEqual({ app: ['a', 'bob', 'b'], name: 'Our trip' });
});

test('the view moves only at show, which tells the page', () => {
  page.localStorage.setItem('app', '[ "a" ]');
  const { state, read, write, sync, friend } = start(undefined);
  expect(state.isBehind()).toBe(false);
  friend(({ app }) => app.push('bob'));
  expect([state.isBehind(), fake.heard]).toEqual([true, []]);
  state.show();
  expect([state.isBehind(), read()]).toEqual([false, ['a', 'bob']]);
  expect(fake.heard).toMatchObject([{ key: 'app', oldValue: '[ "a" ]', newValue: '["a","bob"]' }]);
  write(['a']);
  expect(sync()).toEqual(['a']);
});

test('only the named keys are read, written and kept from the page', () => {
  Object.assign(page.localStorage, { token: 'secret', 'hearsay-unsaved': '1' });
  const { bob, friend } = start(['a'], { keys: /^(app|hearsay.*)$/ });
  page.sessionStorage.setItem('app', 'other');
  expect([bob.value, page.sessionStorage.app]).toEqual([{ app: ['a'] }, 'other']);
  friend((all) => Object.assign(all, { token: 'his', 'hearsay-unsaved': '2' }));
  expect({ ...page.localStorage }).toEqual({ token: 'secret', 'hearsay-unsaved': '1', app: '["a"]' });
  const stopped: string[] = [];
  for (const key of ['app', 'token'])
    fake.listeners[0]!({
      key,
      isTrusted: true,
      storageArea: page.localStorage,
      stopImmediatePropagation: () => stopped.push(key),
    });
  expect(stopped).toEqual(['app']);
  page.localStorage.clear();
  expect(Object.keys(page.localStorage)).toEqual(['hearsay-unsaved']);
});

test('`clear` is a reset, which shares only the edits before it', () => {
  const { ann, write, sync, friend } = start(['a']);
  friend(({ app }) => app.push('bob'));
  write(['first', 'a']);
  page.localStorage.clear();
  expect(Object.keys(page.localStorage)).toEqual([]);
  write([]);
  expect([sync(), named(ann.events, 'reset').length]).toEqual([['first', 'a', 'bob'], 1]);
  friend(({ app }) => app.push('later'));
  expect({ ...page.localStorage }).toEqual({ app: '[]' });
});

test('a write to a full storage throws, and changes nothing', () => {
  const { read, write, sync } = start(['a']);
  fake.isFull = true;
  expect(() => write(['a', 'b'])).toThrow('full');
  expect([read(), sync()]).toEqual([['a'], ['a']]);
});

test('JSON inside a string is reported once', () => {
  const { ann, write, sync } = start({ title: '[draft] a' });
  expect(named(ann.events, 'json-in-string')).toEqual([]);
  for (const list of [[1], [1, 2]]) {
    write({ list: JSON.stringify(list) });
    sync();
  }
  expect(named(ann.events, 'json-in-string')).toMatchObject([{ path: 'app' }]);
});

test('the close restores the methods, and a second access takes over a stale view', () => {
  const { getItem } = page.Storage.prototype;
  const { ann, read, friend } = start(['a']);
  friend(({ app }) => app.push('bob'));
  const next = storageState(['app']);
  ann.replica.detach();
  expect([read(), next.get(), next.isBehind()]).toEqual([['a'], { app: ['a', 'bob'] }, true]);
  next.close();
  expect([page.Storage.prototype.getItem, read()]).toEqual([getItem, ['a', 'bob']]);
});

test('on a server it has no data', () => {
  fake[Symbol.dispose]();
  const state = storageState(['app']);
  state.set({ app: [1] });
  expect([state.get(), 'Storage' in page]).toEqual([{ app: [1] }, false]);
});

describe('keys with `migrations`', () => {
  const up = (data: Loose) => Object.fromEntries(Object.entries(data).map(([key, euros]) => [key, `${euros}00`]));

  let versions: KeyVersions;

  function load(): StorageState {
    opened.pop()?.close();
    const options: Loose = { name: 'costs', migrations: [{ up }] };
    versions = new KeyVersions(options, () => true);
    const state = hookedStorageState(['tea', 'pie'], versions);
    opened.push(state);
    return state;
  }

  test('are converted exactly once, however little room the storage has', () => {
    for (fake.quota = 10; fake.quota < 120; fake.quota += 1) {
      page.localStorage.clear();
      Object.assign(page.localStorage, { tea: '12', pie: '3' });
      for (let loads = 0; loads < 2; loads += 1)
        expect([load().get(), page.localStorage.getItem('tea')]).toEqual([{ tea: '1200', pie: '300' }, '1200']);
      opened.pop()?.close();
    }
  });

  test('are converted exactly once, after whichever write the page is killed', () => {
    for (let writes = 0; writes < 9; writes += 1) {
      page.localStorage.clear();
      Object.assign(page.localStorage, { tea: '12', pie: '3' });
      fake.writesLeft = writes;
      load();
      page.localStorage.setItem('tea', '500');
      fake.writesLeft = Infinity;
      expect(load().get()).toEqual({ tea: expect.stringMatching(/^(1200|500)$/), pie: '300' });
      opened.pop()?.close();
    }
  });

  test.each([
    ['stays as it is before the first start', false, { tea: '500' }],
    ['gives way to the log after it', true, {}],
  ])('an assignment of a page that was then killed %s', (_, hasStarted, data) => {
    load();
    if (hasStarted) versions.loaded();
    page.localStorage.tea = '500';
    expect(load().get()).toEqual(data);
  });

  test('are not converted again if 0.12 has noted their version', () => {
    // The checksum is the FNV-1a of `1200`.
    Object.assign(page.localStorage, { tea: '1200', 'hearsay-version/tea': '[1,-3775302]', pie: '3' });
    expect(load().get()).toEqual({ tea: '1200', pie: '300' });
  });

  test('refuse a write whose version finds no room', () => {
    fake.quota = 30;
    load();
    expect(() => page.localStorage.setItem('tea', '5')).toThrow('full');
    expect(load().get()).toEqual({});
  });

  test("take friends' data where the storage is blocked", () => {
    Object.defineProperty(page, 'localStorage', { value: undefined });
    expect(() => load().set({ tea: '5' })).not.toThrow();
  });
});
