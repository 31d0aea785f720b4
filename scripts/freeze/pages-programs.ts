/**
 * The pages of the fixtures, for the release that writes one and for the test that opens it. Each has these globals:
 * `start()` opens its data, `add(text)` changes each kind of them, `saved()` waits for the disk, and `view()` has all.
 */

export interface PageGlobals {
  /** @param isNodeLate the second file of the classic script never loads */
  start(steps?: number, isNodeLate?: boolean): Promise<void>;
  add(text: string): Promise<void>;
  saved(): Promise<void>;
  view(): Promise<unknown>;
}

/** Precedes each page, whose relay therefore never answers. */
export const OFFLINE = 'globalThis.WebSocket = class extends EventTarget { close() {} };';

/** A node with a friend, an agent's saved value, and a group. */
export const NODE_PAGE = `
  import { createNode, defineMarks, save, withGossip } from 'hearsay';
  let node, app, group;
  globalThis.start = async () => {
    node = await createNode({ dir: 'ann', name: 'Ann' });
    const onPoke = ({ data }, { saved }) => save('notes', [...(saved.get('notes') ?? []), data]);
    const agent = { onPoke, onPeek: (path, { saved }) => saved.get('notes') };
    app = await node.run('notes', withGossip(agent, { marks: defineMarks({ note: String }) }));
    group = await node.group('diary');
  };
  globalThis.add = async (text) => {
    await node.pals.meet(node.pals.targets().length.toString().padEnd(64, 'a'));
    await app.poke('note', text);
    await group.send(text);
    if (group.file) await group.send(await group.attach(new TextEncoder().encode(text.repeat(3)), { name: text }));
  };
  globalThis.saved = () => node.close();
  const textOf = async (data) => (typeof data === 'string' ? data : 'file ' + (await (await group.file(data).blob()).text()));
  globalThis.view = async () => ({
    id: node.id,
    friends: node.pals.targets().toSorted(),
    notes: app.peek('/'),
    diary: await Promise.all(group.history.map(async ({ from, data }) => from.name + ': ' + (await textOf(data)))),
  });`;

/** A store and a class under `tabNode`. Each has a counter, so that a repeated change shows. */
export const TABS_PAGE = `
  import { tabNode, withGossip } from 'hearsay';
  const initial = { items: [], count: 0 };
  const listeners = new Set();
  let state = initial, apps;
  const set = (next) => { state = next; for (const listener of listeners) listener(); };
  const subscribe = (listener) => (listeners.add(listener), () => listeners.delete(listener));
  const list = { items: [], add(item) { this.items.push(item); } };
  globalThis.start = async () => {
    const tab = tabNode({ dir: 'ann', name: 'Ann' });
    const snapshot = { save: () => list.items, load: (items) => void (list.items = [...items]) };
    apps = [
      tab.run('store', withGossip({}, { state: { get: () => state, set, subscribe, initial }, counters: ['count'], hops: 1 })),
      tab.run('list', withGossip(list, { inPlace: true, methods: { add: String }, reset: () => (list.items = []), snapshot, adopt: () => [], hops: 1 })),
    ];
    await Promise.all(apps.map((app) => app.ready));
  };
  globalThis.add = async (text) => {
    set({ items: [...state.items, text], count: state.count + 1 });
    list.add(text);
  };
  globalThis.saved = async () => void (await Promise.all(apps.map((app) => app.saved())));
  globalThis.view = async () => ({ store: state, list: list.items });`;

/** Blocks under `tabNode`. `add` blocks the id that repeats its text. */
export const TRUST_PAGE = `
  import { tabNode } from 'hearsay';
  let tab;
  globalThis.start = async () => void (tab = tabNode({ dir: 'ann', name: 'Ann' }));
  globalThis.add = (text) => tab.pals.block(text.repeat(64));
  globalThis.saved = () => tab.use(() => undefined);
  globalThis.view = () => tab.use(({ pals }) => pals.blocked().map((id) => id[0]).toSorted());`;

/** Shared keys, which start as under the classic script. Each step of `migrations` adds a star to each cost. */
export const SHARE_PAGE = `
  import { PageStart } from './src/integrations/share/page/page-start.ts';
  import { sharingOf } from './src/integrations/share/page/sharing-with-bar.ts';
  let page, atLoad;
  const read = () => JSON.parse(localStorage.getItem('costs')) ?? [];
  const step = { up: ({ costs = [] }) => ({ costs: costs.map((cost) => cost + '*') }) };
  globalThis.start = async (steps, isNodeLate) => {
    const options = { name: 'costs', user: 'Ann', relay: 'ws://relay.invalid', keys: ['costs'], refresh() {} };
    const first = new PageStart({ ...options, ...(steps > 0 && { migrations: Array(steps).fill(step) }) });
    first.keepEarlyEdits();
    page = first.handle.page;
    atLoad = read();
    if (isNodeLate) return;
    sharingOf(first);
    await page.app.ready;
  };
  globalThis.add = async (text) => localStorage.setItem('costs', JSON.stringify([...read(), text]));
  globalThis.saved = () => page.app.saved();
  globalThis.view = async () => ({ atLoad, costs: read() });`;
