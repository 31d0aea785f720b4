/** A family's list under `share`: a persisted store, one that is `?self-loading`, or `?keys` of `localStorage`. */
import type { SharedPage } from '../../src/integrations/share/index.ts';
import type { Chromium, Tab } from './chromium.ts';
import { bundlePage, find, openSite, press, ROOT, type Site } from './shared-page.ts';

declare const page: SharedPage;
declare const list: { get(): readonly { readonly id: string }[]; add(id: string): void };

const HTML = `<!doctype html><html lang="en"><title>Test</title><meta name="viewport" content="width=device-width">
  <link rel="stylesheet" href="/font.css"><main><h1>Test</h1><ul></ul></main><script type="module" src="/page.js"></script>`;

const script = (relay: string): string => `
  import { share } from 'hearsay/share';
  import { zustandState } from 'hearsay/stores';
  import { persist } from 'zustand/middleware';
  import { createStore } from 'zustand/vanilla';
  const options = { name: 'todos', relay: '${relay}', node: { direct: false } };
  const row = ({ id }) => Object.assign(document.createElement('li'), { textContent: id });
  const draw = () => document.querySelector('ul').replaceChildren(...list.get().map(row));
  if (location.search === '?keys') {
    let todos;
    const refresh = () => ((todos = JSON.parse(localStorage.getItem('list') ?? '[]')), draw());
    const save = () => todos.length > 0 && localStorage.setItem('list', JSON.stringify(todos));
    window.page = share({ ...options, keys: ['list'], refresh });
    window.list = { get: () => todos, add: (id) => (todos.push({ id }), save(), draw()) };
    addEventListener('pagehide', save);
    refresh();
  } else {
    const loadsItself = location.search === '?self-loading';
    const load = () => JSON.parse(localStorage.getItem('own')) ?? { list: [] };
    const store = createStore(loadsItself ? load : persist(() => ({ list: [] }), { name: 'list' }));
    if (loadsItself) store.subscribe((state) => localStorage.setItem('own', JSON.stringify(state)));
    window.page = share({ ...options, store, state: zustandState(['list']) });
    window.list = { get: () => store.getState().list, add: (id, title) => store.setState({ list: [...list.get(), title ? { id, title } : { id }] }) };
    store.subscribe(draw);
    draw();
  }`;

export async function openFamilySite(chromium: Chromium): Promise<Site> {
  const site = await openSite(chromium);
  site.files.set('/', HTML);
  for (const file of await bundlePage({ stdin: { contents: script(site.relay.url), resolveDir: ROOT } }))
    site.files.set(...file);
  return site;
}

export const ids = (tab: Tab): Promise<string[]> => tab.run(() => list.get().map(({ id }) => id));
export const add = (tab: Tab, id: string): Promise<void> => tab.run((one) => (list.add(one), page.app.saved()), id);
export const shows = (tab: Tab, id: string): Promise<unknown> => find(tab, 'main li', id);
export const says = (tab: Tab, text: string): Promise<unknown> => find(tab, 'dialog :is(h2, p, .outcome)', text);
export const settled = (tab: Tab, status = ''): Promise<unknown> =>
  find(tab, 'div:not(:has(dialog[open])) > .bar .summary', status);
export const linkFor = (tab: Tab, name: string): Promise<string> => tab.run((one) => page.invite(one), name);
export const shownLink = async (tab: Tab): Promise<string> => (await find(tab, 'input[readonly], .problem')).text;
export const roles = (tab: Tab): Promise<string[]> =>
  tab.run(() => page.inGroup(({ people }) => people.map(({ name, role }) => `${name}: ${role}`).sort()));

/** Mum, with one item. */
export async function founder(site: Site, query = ''): Promise<Tab> {
  const tab = await site.browser.open(site.url + query, 'Mum');
  await tab.run(() => page.tab.use((node) => node.rename('Mum')));
  await add(tab, 'milk');
  return tab;
}

/** Opens a link in a new browser. */
export async function join(site: Site, link: string): Promise<Tab> {
  const tab = await site.browser.open(link, 'Guest');
  await press(tab, 'Join', '.prompt');
  await shows(tab, 'milk');
  await settled(tab);
  return tab;
}

/** Opens People, and presses these buttons in turn. */
export async function underPeople(tab: Tab, ...labels: readonly string[]): Promise<void> {
  await find(tab, '.summary', '', 'click');
  for (const label of labels) await press(tab, label, '.panel');
}
