/** `share` from a bundler: the guide's recipes, its options, tabs, and links that lead nowhere. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { hasFurtherRows } from '../support/nightly.ts';
import { findChromium, type Tab } from './chromium.ts';
import {
  agreed,
  bundlePage,
  enter,
  expectUsable,
  find,
  focused,
  invite,
  openSite,
  press,
  ROOT,
  type Site,
} from './shared-page.ts';

interface Todo {
  readonly id: string;
}
declare const page: SharedPage;
declare const start: (options?: object) => SharedPage;
declare const list: {
  get(): readonly Todo[];
  add(id: string, photo?: object): void;
  load(id: string): void;
  reset(): void;
};
declare const recipes: Record<string, typeof list>;
declare const pages: Record<string, SharedPage>;
declare const warnings: readonly string[];
declare const navigator: { readonly storage: { persist: () => Promise<unknown> } };
declare const indexedDB: {
  databases(): Promise<{ name: string }[]>;
  deleteDatabase(name: string): { onsuccess: unknown };
};
declare const document: {
  querySelectorAll(selector: string): { readonly length: number };
  body: { innerHTML: string };
};

const chromium = await findChromium();
let site: Site;

const HTML =
  '<!doctype html><html lang="en"><title>Test</title><meta name="viewport" content="width=device-width"><link rel="stylesheet" href="/font.css"><main><h1>Test</h1></main>';

/** A store with a default item, whose page takes options from its query. */
const STORE = (relay: string): string => `
  import { share } from 'hearsay/share';
  import { zustandState } from 'hearsay/stores';
  import { createStore } from 'zustand/vanilla';
  const store = createStore(() => ({ todos: [{ id: 'starter ' + crypto.randomUUID() }] }));
  const given = JSON.parse(new URLSearchParams(location.search).get('options') ?? '{}');
  const options = { name: 'todos', relay: '${relay}', node: { direct: false }, store, state: zustandState(['todos']), ...given };
  window.start = (more) => (window.page = share({ ...options, ...more }));
  window.list = { get: () => store.getState().todos, add: (id, photo) => store.setState({ todos: [...list.get(), { id, photo }] }) };
  list.load = (id) => store.setState({ todos: [list.get()[0], { id }] });
  list.reset = () => store.setState(store.getInitialState(), true);
  window.warnings = [];
  console.warn = (text) => warnings.push(text);
  start();`;

const withOptions = (url: string, options: object): string =>
  url.replace(/#|$/, `?options=${encodeURIComponent(JSON.stringify(options))}$&`);
const ids = (tab: Tab): Promise<string[]> =>
  tab.run(() =>
    list
      .get()
      .map(({ id }) => id.split(' ')[0]!)
      .sort(),
  );
const add = (tab: Tab, id: string): Promise<void> => tab.run((one) => (list.add(one), page.app.saved()), id);
const settled = (tab: Tab, status = ''): Promise<unknown> =>
  find(tab, 'div:not(:has(dialog[open])) > .bar .summary', status);
const follow = (tab: Tab, link: string): Promise<void> =>
  tab.load(`location.hash = ${JSON.stringify(new URL(link).hash)}`);
const has = (tab: Tab, id: string): Promise<void> =>
  tab.run(async (wanted) => {
    while (!list.get().some((one) => one.id === wanted)) await new Promise((next) => setTimeout(next, 25));
  }, id);

(chromium === undefined ? describe.skip : describe)('share', () => {
  beforeAll(async () => {
    site = await openSite(chromium!);
    site.files.set('/', `${HTML}<script type="module" src="/page.js"></script>`);
    for (const file of await bundlePage({ stdin: { contents: STORE(site.relay.url), resolveDir: ROOT } }))
      site.files.set(...file);
  });
  afterAll(() => site.close());

  test('it survives a hot reload and StrictMode, and the bar works in a tab that lacks the node', async () => {
    const first = await site.browser.open(withOptions(site.url, { user: 'Ann' }));
    await first.run(() => {
      list.add('before');
      void start().app.close();
      start();
      list.add('after');
      return page.app.saved();
    });
    await first.run(() => (start(), list.add('again'), page.app.saved()));
    const second = await site.browser.open(withOptions(site.url, { user: 'Ann' }));
    await settled(second, 'Only on this device');
    expect(await ids(second)).toEqual(['after', 'again', 'before', 'starter']);
    expect(await first.run(() => document.querySelectorAll('hearsay-bar').length)).toBe(1);

    const link = await invite(first, 'Bob');
    await first.press('Escape');
    await first.close();
    const bob = await agreed(await site.browser.open(link, 'Bob'));
    await Promise.all([settled(second, 'Online: Bob'), settled(bob, 'Online: Ann'), has(bob, 'again')]);
    expect(await ids(bob)).toEqual(['after', 'again', 'before', 'starter']);

    const photo = await second.run(() => page.inGroup((group) => group.attach(Uint8Array.of(1, 2, 3))));
    await second.run((one) => (list.add(one.name, one), page.app.saved()), photo);
    const sizeOf = (one: typeof photo) => page.inGroup(async (group) => (await group.file(one).blob()).size);
    expect(await bob.run(sizeOf, photo)).toBe(3);

    // Another storage of Ann's, as on her phone.
    await press(second, 'Online');
    await press(second, 'My link');
    const mine = (await find(second, 'input[readonly], .problem')).text;
    await second.close();
    const phone = await agreed(await site.browser.open(mine, 'Ann'));
    await settled(phone, 'Online: Bob');
    await press(phone, 'Online');
    for (const label of ['Ann (you)', 'Replace my link', 'Replace my link']) await press(phone, label);
    await find(phone, '.outcome', 'Your earlier links no longer work');
    await find(await agreed(await site.browser.open(mine, 'Eve')), '[role=alert]', 'This link no longer works');
    // The browser logs each dial of a tab that has closed.
    expect([...bob.complaints, ...phone.complaints].filter((text) => !text.startsWith('WebSocket'))).toEqual([]);
    await Promise.all([bob.close(), phone.close()]);
  });

  test('an ordinary link admits one person, who is asked for a name, and a second group needs a yes', async () => {
    const open = (url: string, user?: string): Promise<Tab> =>
      site.browser.open(withOptions(url, { invites: 'once', user }), user ?? '');
    const [ann, eve] = [await open(site.url, 'Ann'), await open(site.url, 'Eve')];
    await Promise.all([add(ann, 'anns'), add(eve, 'eves')]);
    const [link, other] = await Promise.all([ann, eve].map((tab) => tab.run(() => page.invite('ignored'))));
    await follow(ann, link!);
    await find(ann, 'dialog h2', 'This is your own link');
    await ann.press('Escape');

    const bob = await open(link!);
    await press(bob, 'Your name', '.note');
    await enter(bob, 'dialog form input', 'Bob');
    await settled(ann, 'Online: Bob');
    await follow(bob, other!);
    await find(bob, 'dialog h2', 'Switch to another group?');
    expect(await focused(bob)).toBe('Switch to another group?');
    await bob.press('Escape');
    await settled(bob, 'Online: Ann');
    expect(await ids(bob)).toEqual(['anns', 'starter']);
    // A refused edit, which no call of `saved` has reported, must not fail the join.
    await bob.run(() => list.add('refused', new WeakMap()));
    await follow(bob, other!);
    await press(bob, 'Switch', '.prompt');
    await settled(bob, 'Online: Eve');
    await add(bob, 'bobs');
    await has(eve, 'bobs');
    expect([await ids(ann), await ids(bob)]).toEqual([
      ['anns', 'starter'],
      ['bobs', 'eves', 'starter'],
    ]);
    await follow(bob, await ann.run(() => page.invite()));
    await press(bob, 'Switch', '.prompt');
    await has(bob, 'anns');
    await settled(bob);
    expect(await bob.run(() => warnings)).not.toContain('hearsay: state-replaced');

    const late = await open(link!);
    await find(late, '[role=alert]', 'This link no longer works');
    await expectUsable(late, 'share-used');
    await press(late, 'Close');
    await settled(late, 'Only on this device');
    expect(await ids(late)).toEqual(['starter']);
    await Promise.all([ann, eve, bob, late].map((tab) => tab.close()));
  });

  test('an own link that works once adds a device, and no person', async () => {
    const ann = await site.browser.open(withOptions(site.url, { invites: 'once', user: 'Ann' }), 'Laptop');
    await add(ann, 'milk');
    await press(ann, 'Only on this device');
    await press(ann, 'My link');
    const phone = await site.browser.open((await find(ann, 'input[readonly], .problem')).text, 'Phone');
    await has(phone, 'milk');
    expect(await phone.run(() => page.inGroup(({ people }) => people.map(({ me }) => me)))).toEqual([true]);
    await Promise.all([ann.close(), phone.close()]);
  });

  if (!hasFurtherRows()) return;

  test('a link that waits for its sender gives way to the next one', async () => {
    const ann = await site.browser.open(site.url, 'Sender');
    const link = await ann.run(() => page.invite());
    await ann.close();
    const bob = await site.browser.open(link, 'Waiting');
    await find(bob, 'dialog p', 'This takes longer');
    await follow(bob, link.slice(0, -10));
    await press(bob, 'Close', '.prompt');
    await settled(bob, 'Only on this device');
    expect(await ids(bob)).toEqual(['starter']);
    await bob.close();
  });

  test('the bar says so if the app cannot start', async () => {
    const tab = await site.browser.open(withOptions(site.url, { relay: 'no address' }), 'Failing');
    await expect(tab.run(() => page.app.ready)).rejects.toThrow('keepers');
    await settled(tab, 'Your changes are not being saved');
    await tab.close();
  });

  test('an edit does not ask the browser again to persist the storage', async () => {
    const tab = await site.browser.open(site.url, 'Persisting');
    const { requests, catchUps } = await tab.run(async () => {
      await page.invite('Bob');
      const counts = { requests: 0, catchUps: 0 };
      let wasCaughtUp = true;
      page.app.status$.subscribe(({ isCaughtUp }) => {
        if (isCaughtUp && !wasCaughtUp) counts.catchUps += 1;
        wasCaughtUp = isCaughtUp;
      });
      navigator.storage.persist = () => Promise.resolve((counts.requests += 1));
      for (const id of ['milk', 'eggs', 'tea']) {
        list.add(id);
        await page.app.saved();
      }
      return counts;
    });
    // One request may be left from a catch-up during the invitation.
    expect(requests).toBeLessThanOrEqual(catchUps + 1);
    await tab.close();
  });

  test('without a bar, a link still asks, and a bar in the page has the given texts', async () => {
    const eve = await site.browser.open(site.url, 'Eve');
    const ann = await site.browser.open(
      withOptions(site.url, { bar: false, texts: { notNow: 'Später', invite: '<b>Los</b>' } }),
      'Ann',
    );
    await add(ann, 'secret');
    await follow(ann, await eve.run(() => page.invite('Ann')));
    await agreed(ann);
    await find(ann, 'div:has(.bar[hidden]) button', 'Später', 'click');
    await ann.run(() => (document.body.innerHTML = '<hearsay-bar></hearsay-bar>'));
    await find(ann, '.pill button', '<b>Los</b>');
    await settled(ann, 'Only on this device');
    expect(await ann.run(() => document.querySelectorAll('hearsay-bar').length)).toBe(1);
    expect([await ids(ann), await ids(eve)]).toEqual([['secret', 'starter'], ['starter']]);
    await expect(ann.run(() => start({ texts: { invit: 'x' } }))).rejects.toThrow('`texts.invit`');
    await expect(ann.run(() => start({ shemas: {} }))).rejects.toThrow('shemas');
    await Promise.all([ann.close(), eve.close()]);
  });

  test('the bar warns of a second person of one name, turns a link off, and notices an eviction', async () => {
    const ann = await site.browser.open(withOptions(site.url, { user: 'Ann' }), 'Owner');
    const link = await invite(ann, 'Bob');
    await ann.press('Escape');
    await press(ann, 'Invite', '.pill');
    await enter(ann, 'dialog form input', 'Bob');
    await find(ann, '.outcome', 'Bob has a link, and has not opened it yet');
    await ann.press('Escape');
    const bob = await agreed(await site.browser.open(link, 'Evicted'));
    await settled(bob, 'Online: Ann');
    await press(bob, 'Online');
    await press(bob, 'Ann', '.list');
    expect((await find(bob, '.panel', 'Ann')).text).not.toContain('Remove');

    await settled(ann, 'Online: Bob');
    await press(ann, 'Invite', '.pill');
    await enter(ann, 'dialog form input', 'Bob');
    await find(ann, '.outcome', 'Bob is here already');
    await press(ann, 'Online');
    await press(ann, 'Bob', '.list');
    await press(ann, 'Turn off their link');
    await expectUsable(ann, 'share-remove');
    await press(ann, 'Turn off their link');
    await find(ann, 'dialog p', 'The link of Bob no longer works');
    await bob.load("location.href = '/font.css'");
    await find(bob, 'pre', '@font-face');
    await bob.run(async () => {
      for (const { name } of await indexedDB.databases())
        await new Promise((done) => (indexedDB.deleteDatabase(name).onsuccess = done));
    });
    await bob.load("location.href = '/'");
    await find(bob, '.note', 'This browser has lost its place');
    await Promise.all([ann.close(), bob.close()]);
  });

  test('defaults that an untouched page loads replace nothing, but its user can', async () => {
    const tab = await site.browser.open(site.url, 'Defaults');
    await add(tab, 'mine');
    await tab.reload();
    await has(tab, 'mine');
    const load = (): Promise<void> => tab.run(() => (list.load('sample'), page.app.saved()));
    await load();
    expect(await ids(tab)).toEqual(['mine', 'starter']);
    await find(tab, 'h1', 'Test', 'click');
    await load();
    expect(await ids(tab)).toEqual(['sample', 'starter']);
    await tab.close();
  });

  test('after a reset of the store, the bar says that nothing is saved, and a reload brings the data back', async () => {
    const tab = await site.browser.open(site.url, 'Reset');
    await add(tab, 'mine');
    await find(tab, 'h1', 'Test', 'click');
    await tab.run(() => list.reset());
    await settled(tab, 'Your changes are not being saved');
    await find(tab, 'button', 'Reload');
    expect([await ids(tab), await tab.run(() => warnings)]).toEqual([
      ['starter'],
      [expect.stringContaining('was reset')],
    ]);
    await tab.reload();
    await has(tab, 'mine');
    await tab.close();
  });

  test("the guide's recipes share a list both ways", async () => {
    const guide = readFileSync(`${ROOT}docs/extensions/share/README.md`, 'utf8');
    const [, ...blocks] = Array.from(guide.matchAll(/^```js\n(.*?)^```$/gms), ([, code]) => code!);
    const modules = Object.fromEntries(['react', 'vue', 'svelte', 'ngrx'].map((name, at) => [name, blocks[at]!]));
    const [[, script]] = (await bundlePage({
      entryPoints: [`${ROOT}test/fixtures/share-recipes.js`],
      define: { relay: JSON.stringify(site.relay.url) },
      plugins: [
        {
          name: 'recipes',
          setup(build) {
            build.onResolve({ filter: /^recipe:/ }, ({ path }) => ({
              path: path.slice('recipe:'.length),
              namespace: 'recipe',
            }));
            build.onResolve({ filter: /^svelte\/store$/ }, () => ({ path: `${ROOT}test/fixtures/svelte-store.js` }));
            // Each recipe gets a node of its own, and the test follows the links.
            build.onLoad({ filter: /./, namespace: 'recipe' }, ({ path }) => ({
              contents: modules[path]!.replace(
                "share({ name: 'todos',",
                `(globalThis.pages ??= {}).${path} = share({ name: '${path}', node: { direct: false },`,
              ),
              resolveDir: ROOT,
            }));
          },
        },
      ],
    })) as [[string, string]];
    site.files.set('/recipes', `${HTML}<script type="module" src="/recipes.js"></script>`).set('/recipes.js', script);
    const [ann, bob] = [
      await site.browser.open(`${site.url}recipes`, 'Ann'),
      await site.browser.open(`${site.url}recipes`, 'Bob'),
    ];
    const addAndSee = (tab: Tab, name: string, own: string): Promise<string[]> =>
      tab.run(
        async (recipe, id) => {
          recipes[recipe]!.add(id);
          while (recipes[recipe]!.get().length < 2) await new Promise((next) => setTimeout(next, 25));
          return recipes[recipe]!.get()
            .map((one) => one.id)
            .sort();
        },
        name,
        own,
      );
    await Promise.all(
      Object.keys(modules).map(async (name) => {
        const link = await ann.run((recipe) => pages[recipe]!.invite(), name);
        await bob.run(
          (recipe, text) =>
            pages[recipe]!.tab.use(async (node) => void (await node.accept(text, { as: recipe, bring: true }))),
          name,
          link,
        );
        expect(await Promise.all([addAndSee(ann, name, 'a'), addAndSee(bob, name, 'b')])).toEqual([
          ['a', 'b'],
          ['a', 'b'],
        ]);
      }),
    );
    expect([...ann.complaints, ...bob.complaints]).toEqual([]);
  });
});
