/** A list under `tabNode` in several tabs of one Chromium profile, with a friend in Node. */
import { afterAll, afterEach, describe, expect } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createStore } from 'zustand/vanilla';
import {
  createNode,
  withGossip,
  wsTransport,
  type HearsayNode,
  type StateApp,
  type TabApp,
  type TabNode,
} from '../../src/index.ts';
import { zustandState } from '../../src/integrations/stores/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { until } from '../support/until.ts';
import { findChromium, openBrowser, type Tab } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

export interface Setup {
  readonly dir: string;
  readonly form: 'state' | 'inPlace';
  readonly group?: string;
  readonly persists?: boolean;
  readonly loadsLate?: boolean;
}

/** A list and a counter, so that a lost change and a repeated one both show. */
export const PAGE = `
  import { createStore } from 'zustand/vanilla';
  import { persist } from 'zustand/middleware';
  import { createNode, tabNode, withGossip } from 'hearsay';
  import { zustandState } from './src/integrations/stores/index.ts';
  const empty = () => ({ items: [], count: 0 });
  let store, list;
  // A frame can show only what the store holds between two tasks.
  const { port1: between, port2 } = new MessageChannel();
  port2.onmessage = () => counts.push(store.getState().count);
  Object.assign(globalThis, { createNode, events: [], counts: [] });
  globalThis.start = ({ dir, form, group, persists, loadsLate }, keepsStore) => {
    globalThis.setup = { dir };
    if (!keepsStore) {
      const own = (store = createStore(persists ? persist(empty, { name: dir, skipHydration: loadsLate }) : empty));
      list = { add: (item) => own.setState(({ items, count }) => ({ items: [...items, item], count: count + 1 })) };
      own.subscribe(between.postMessage.bind(between, 0, []));
    }
    const own = store;
    const snapshot = { save: () => own.getState(), load: (state) => own.setState(state) };
    const shared = form === 'state'
      ? withGossip(own, { state: zustandState(['items', 'count']), counters: ['count'], existing: 'share', hops: 1 })
      : withGossip(list, { inPlace: true, methods: { add: String }, reset: () => own.setState(empty()), snapshot, adopt: () => own.getState().items.map((item) => ['add', item]), hops: 1 });
    globalThis.tab = tabNode({ dir, name: 'Ann', ...(loadsLate && { limits: { handlerTimeoutMs: 2000 } }) });
    globalThis.app = tab.run('list', shared, group ? { in: group } : {});
    app.events$.subscribe(({ name, error }) => events.push(name + ' ' + error?.message));
  };
  globalThis.load = () => store.persist.rehydrate();
  const sound = [IDBDatabase.prototype.transaction, IDBFactory.prototype.open];
  const lost = () => { throw new DOMException('Connection to Indexed Database server lost.', 'UnknownError'); };
  globalThis.setLost = (isLost) => void ([IDBDatabase.prototype.transaction, IDBFactory.prototype.open] = isLost ? [lost, lost] : sound);
  const { put } = IDBObjectStore.prototype;
  const full = () => { throw new DOMException('The quota has been exceeded.', 'QuotaExceededError'); };
  globalThis.setFull = (isFull) => void (IDBObjectStore.prototype.put = isFull ? full : put);
  globalThis.leaveRoom = (chars) => {
    let length = 0;
    for (let step = 2 ** 23; step >= 1; step /= 2)
      try { localStorage.setItem('filler', 'x'.repeat(length + step)); length += step; } catch {}
    localStorage.setItem('filler', 'x'.repeat(Math.max(0, length - chars)));
  };
  globalThis.hide = () => {
    Object.defineProperty(document, 'hidden', { value: true });
    document.dispatchEvent(new Event('visibilitychange'));
  };
  globalThis.stashed = () => Object.keys(localStorage).filter((key) => key.startsWith('hearsay-unsaved/' + JSON.stringify(setup.dir)));
  globalThis.add = (item) => list.add(item);
  globalThis.shown = async (count) => {
    while (store.getState().count < count) await new Promise(store.subscribe);
    return store.getState();
  };
  globalThis.statusWhen = (holds) => new Promise((end) => app.status$.subscribe((one) => holds(one) && end(one)));`;
declare const tab: TabNode;
declare const app: TabApp;
declare const start: (setup: Setup, keepsStore?: boolean) => void;
declare const add: (item: string) => void;
declare const shown: (count: number) => Promise<{ items: string[]; count: number }>;

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
export const browser = chromium && (await openBrowser(chromium, ['plain.example']));
export const [tabs, nodes] = [[] as Tab[], [] as HearsayNode[]];
let dirs = 0;
export const newDir = (): string => `ann-${(dirs += 1)}`;

afterEach(() => Promise.all([...tabs.splice(0), ...nodes.splice(0)].map((one) => one.close())));
afterAll(async () => (server.close(), browser?.close()));

export async function blank(host = '127.0.0.1'): Promise<Tab> {
  tabs.push(await browser!.open(`http://${host}:${server.port}/`));
  return tabs.at(-1)!;
}

export async function open(setup: Setup, host?: string): Promise<Tab> {
  const page = await blank(host);
  await page.run((given) => (start(given), app.ready), setup);
  return page;
}

export const write = (page: Tab, item: string): Promise<void> => page.run((one) => (add(one), app.saved()), item);
export const itemsAt = async (page: Tab, count: number): Promise<string[]> => {
  const state = await page.run((least) => shown(least), count);
  expect(state.count).toBe(state.items.length);
  return state.items;
};

/** Call it while the page cannot get the node, so that the change is not saved before the reload. */
export async function reloadAfterEarly(page: Tab, setup: Setup, item: string): Promise<void> {
  const change = (given: Setup, one: string) => (start(given), add(one), app.status.unconfirmed);
  expect(await page.run(change, setup, item)).toBe(1);
  await page.reload();
}

export async function friend({ form, group }: Setup) {
  const options = { store: new MemoryLevel(), identity: createIdentity(), name: 'Bob' };
  const empty = () => ({ items: [] as string[], count: 0 });
  const store = createStore(empty);
  const list = {
    add: (item: string) => store.setState(({ items, count }) => ({ items: [...items, item], count: count + 1 })),
  };
  const shared =
    form === 'state'
      ? withGossip(store, { state: zustandState(['items', 'count']), counters: ['count'], hops: 1 })
      : withGossip(list, {
          inPlace: true,
          methods: { add: String },
          reset: () => store.setState(empty()),
          existing: 'discard',
          hops: 1,
        });
  const startAt = async (listen: string) => {
    const own = await createNode({ ...options, listen, transports: [wsTransport({ origins: ['*'] })] });
    nodes.push(own);
    const circle = group === undefined ? undefined : await own.group(group);
    return { node: own, circle, running: await own.run('list', shared, circle && { in: circle }) };
  };
  const { node, circle, running } = await startAt('ws://127.0.0.1:0');
  const address = node.addresses[0]!.split('#')[0]!;
  const link = await (circle ?? node.pals).invite();
  return {
    list,
    has: async (count: number) => (
      await until(() => store.getState().count >= count, running.changed$),
      store.getState()
    ),
    saved: () => (running as StateApp).saved(),
    leave: () => node.close(),
    comeBack: () => startAt(address),
    welcome: (page: Tab, isPatient = false) =>
      page.run(
        (url, wait, as) =>
          tab.use(
            async (own) =>
              void (await (as ? own.accept(url, { as, bring: true, wait }) : own.pals.redeem(url, { wait }))),
          ),
        link,
        isPatient,
        group,
      ),
  };
}

export const KINDS = [
  ['a store among friends', { form: 'state' }],
  ['a store in a group', { form: 'state', group: 'trip' }],
  ['a class among friends', { form: 'inPlace' }],
  ['a class in a group', { form: 'inPlace', group: 'trip' }],
] as const;

export const suite = chromium === undefined ? describe.skip : describe;
