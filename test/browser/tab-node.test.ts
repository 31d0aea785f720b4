/** `tabNode` in several tabs of one Chromium profile, with a friend in Node. */
import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createStore } from 'zustand/vanilla';
import {
  createNode,
  withGossip,
  wsTransport,
  type Agent,
  type HearsayNode,
  type StateApp,
  type TabApp,
  type TabNode,
} from '../../src/index.ts';
import { zustandState } from '../../src/integrations/stores/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { until } from '../support/until.ts';
import { findChromium, openBrowser, type Tab } from './chromium.ts';
import { bundle, bundleInChunks, serve } from './web-server.ts';

interface Setup {
  readonly dir: string;
  readonly form: 'state' | 'inPlace';
  readonly group?: string;
  readonly persists?: boolean;
  readonly loadsLate?: boolean;
}

interface PageGlobals {
  readonly dispatchEvent: (event: Event) => void;
  readonly addEventListener: (type: string, listener: () => void) => void;
  readonly IDBObjectStore: { readonly prototype: { put: unknown } };
  readonly IDBTransaction: { readonly prototype: { commit: unknown } };
}

/** A list and a counter, so that a lost change and a repeated one both show. */
const PAGE = `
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
      ? withGossip(own, { state: zustandState(['items', 'count']), counters: ['count'], existing: 'share' })
      : withGossip(list, { inPlace: true, methods: { add: String }, reset: () => own.setState(empty()), snapshot, adopt: () => own.getState().items.map((item) => ['add', item]) });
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
declare const [tab, app, events, counts]: [TabNode, TabApp, string[], number[]];
declare const start: (setup: Setup, keepsStore?: boolean) => void;
declare const [held, Document]: [HearsayNode, { readonly prototype: object }];
declare const load: () => Promise<void>;
declare const setLost: (isLost: boolean) => void;
declare const setFull: (isFull: boolean) => void;
declare const leaveRoom: (chars: number) => void;
declare const hide: () => void;
declare const stashed: () => string[];
declare const add: (item: string) => void;
declare const shown: (count: number) => Promise<{ items: string[]; count: number }>;
declare const statusWhen: (holds: (status: TabApp['status']) => boolean) => Promise<TabApp['status']>;

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium, ['plain.example']));
const [tabs, nodes] = [[] as Tab[], [] as HearsayNode[]];
let dirs = 0;

afterEach(() => Promise.all([...tabs.splice(0), ...nodes.splice(0)].map((one) => one.close())));
afterAll(async () => (server.close(), browser?.close()));

async function blank(host = '127.0.0.1'): Promise<Tab> {
  tabs.push(await browser!.open(`http://${host}:${server.port}/`));
  return tabs.at(-1)!;
}

async function open(setup: Setup, host?: string): Promise<Tab> {
  const page = await blank(host);
  await page.run((given) => (start(given), app.ready), setup);
  return page;
}

const write = (page: Tab, item: string): Promise<void> => page.run((one) => (add(one), app.saved()), item);
const itemsAt = async (page: Tab, count: number): Promise<string[]> => {
  const state = await page.run((least) => shown(least), count);
  expect(state.count).toBe(state.items.length);
  return state.items;
};

/** Call it while the page cannot get the node, so that the change is not saved before the reload. */
async function reloadAfterEarly(page: Tab, setup: Setup, item: string): Promise<void> {
  const change = (given: Setup, one: string) => (start(given), add(one), app.status.unconfirmed);
  expect(await page.run(change, setup, item)).toBe(1);
  await page.reload();
}

async function friend({ form, group }: Setup) {
  const options = { store: new MemoryLevel(), identity: createIdentity(), name: 'Bob' };
  const empty = () => ({ items: [] as string[], count: 0 });
  const store = createStore(empty);
  const list = {
    add: (item: string) => store.setState(({ items, count }) => ({ items: [...items, item], count: count + 1 })),
  };
  const shared =
    form === 'state'
      ? withGossip(store, { state: zustandState(['items', 'count']), counters: ['count'] })
      : withGossip(list, { inPlace: true, methods: { add: String }, reset: () => store.setState(empty()) });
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
          tab.use(async (own) => void (await (as ? own.accept(url, { as, wait }) : own.pals.redeem(url, { wait })))),
        link,
        isPatient,
        group,
      ),
  };
}

const suite = chromium === undefined ? describe.skip : describe;

suite('a store with a long history', () => {
  test('every tab sees the progress, and then the whole of it', async () => {
    const setup: Setup = { form: 'state', dir: `ann-${(dirs += 1)}` };
    const [bob, pages] = [await friend(setup), [await open(setup), await open(setup)]];
    for (let at = 0; at < 400; at += 1) await (bob.list.add(`bob${at}`), bob.saved());
    const note = (): void => void app.status$.subscribe(({ progress }) => progress && events.push(`${progress.total}`));
    for (const page of pages) await page.run(note);
    await bob.welcome(pages[1]!);
    for (const page of pages) {
      expect(await itemsAt(page, 400)).toHaveLength(400);
      expect(await page.run(() => [...new Set(events)])).toEqual(['400']);
      expect(await page.run(() => statusWhen(({ isCaughtUp }) => isCaughtUp))).not.toHaveProperty('progress');
    }
  });
});

suite.each([
  ['a store among friends', { form: 'state' }],
  ['a store in a group', { form: 'state', group: 'trip' }],
  ['a class among friends', { form: 'inPlace' }],
  ['a class in a group', { form: 'inPlace', group: 'trip' }],
] as const)('%s', (_title, kind) => {
  const fresh = (): Setup => ({ ...kind, dir: `ann-${(dirs += 1)}` });

  test('an invite opens in a second tab, and both show and change the state', async () => {
    const setup = fresh();
    const [bob, first] = [await friend(setup), await open(setup)];
    await write(first, 'before');
    const second = await open(setup);
    await bob.welcome(second);
    await bob.has(1);
    bob.list.add('from Bob');
    expect(await itemsAt(first, 2)).toEqual(['before', 'from Bob']);
    const { online } = await first.run(() => statusWhen((status) => status.online.length > 0));
    expect(online.map(({ name }) => name)).toEqual(['Bob']);
    await write(first, 'one');
    await write(second, 'two');
    const all = ['before', 'from Bob', 'one', 'two'];
    expect([await itemsAt(first, 4), await itemsAt(second, 4), (await bob.has(4)).items]).toEqual([all, all, all]);
    // Chromium logs a dial that a hand-over aborts.
    const complaints = [...first.complaints, ...second.complaints].filter((line) => !line.startsWith('WebSocket'));
    expect([await first.run(() => events), complaints]).toEqual([[], []]);
  });

  test('three tabs and a friend write at once, and each change counts once', async () => {
    const setup = fresh();
    const [bob, pages] = [await friend(setup), [await open(setup), await open(setup), await open(setup)]];
    await bob.welcome(pages[0]!);
    const burst = async (name: string): Promise<void> => {
      for (let at = 0; at < 100; at += 1) {
        add(`${name}${at}`);
        await (at % 25 === 0 ? app.saved() : new Promise((next) => setTimeout(next)));
      }
      await app.saved();
    };
    const writing = pages.map((page, at) => page.run(burst, 'abc'[at]!));
    for (let at = 0; at < 20; at += 1) bob.list.add(`bob${at}`);
    await Promise.all(writing);
    const { items, count } = await bob.has(320);
    expect([count, new Set(items).size]).toEqual([320, 320]);
    for (const page of pages) expect(await itemsAt(page, 320)).toEqual(items);
    // No hand-over shows a replay.
    const seen = await pages[0]!.run(() => counts);
    expect(seen).toEqual(seen.toSorted((a, b) => a - b));
  });

  test('a visible tab takes the node from a hidden one, without getting the focus', async () => {
    const setup = fresh();
    const [visible, hidden] = [await open(setup), await open(setup)];
    await hidden.run(() => tab.use((node) => void Object.assign(globalThis, { held: node })));
    await hidden.run(() => (hide(), new Promise<void>((complete) => held.events$.subscribe({ complete }))));
    await write(visible, 'seen');
    expect(await itemsAt(hidden, 1)).toEqual(['seen']);
  });

  test('without `onfreeze`, a hidden tab gives the node up once its changes are confirmed', async () => {
    const setup = fresh();
    const [bob, page] = [await friend(setup), await open(setup)];
    await bob.welcome(page);
    await bob.leave();
    await write(page, 'alone');
    const hidden = () => (Reflect.deleteProperty(Document.prototype, 'onfreeze'), hide(), tab.use((node) => node.id));
    await page.run(() => tab.use((node) => void Object.assign(globalThis, { held: node })));
    await page.run(hidden);
    expect(await page.run(() => tab.use((node) => node === held))).toBe(true);
    await bob.comeBack();
    await page.run(() => new Promise<void>((complete) => held.events$.subscribe({ complete })));
    expect(await page.run(() => app.status.unconfirmed)).toBe(0);
    await write(page, 'again');
    expect(await itemsAt(page, 2)).toEqual(['alone', 'again']);
  });

  test.each(['close', 'crash', 'freeze'] as const)(
    'after a %s, an idle tab takes over with all saved changes',
    async (end) => {
      const setup = fresh();
      const [bob, idle, holder] = [await friend(setup), await open(setup), await open(setup)];
      await bob.welcome(holder);
      await write(holder, 'saved');
      await (end === 'freeze' ? holder.setFrozen(true) : holder[end]());
      bob.list.add('later');
      const items = await itemsAt(idle, 2);
      expect(items.toSorted()).toEqual(['later', 'saved']);
      expect((await bob.has(2)).items).toEqual(items);
      if (end !== 'freeze') return;
      await holder.setFrozen(false);
      await write(holder, 'thawed');
      for (const page of [holder, idle]) expect(await itemsAt(page, 3)).toEqual([...items, 'thawed']);
      expect((await bob.has(3)).count).toBe(3);
    },
  );

  test('changes before the start survive reloads, and count once', async () => {
    const setup = fresh();
    const [holder, page] = [await open(setup), await blank()];
    await write(holder, 'stored');
    await holder.setPaused(true);
    await reloadAfterEarly(page, setup, 'first');
    await reloadAfterEarly(page, setup, 'second');
    await holder.setPaused(false);
    await page.run((given) => (start(given), app.saved()), setup);
    expect((await itemsAt(page, 3)).toSorted()).toEqual(['first', 'second', 'stored']);
    expect(await itemsAt(await open(setup), 3)).toHaveLength(3);
  });

  test.each(['before', 'after'] as const)('a page that closes %s its write has the change once', async (moment) => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(async (when) => {
      const { dispatchEvent, IDBObjectStore, IDBTransaction } = globalThis as unknown as PageGlobals;
      if (when === 'before') {
        // An idle transaction would complete, and the node would take its write for done.
        IDBTransaction.prototype.commit = () => undefined;
        IDBObjectStore.prototype.put = function stayBusy(this: { get(key: number): { onsuccess: unknown } }) {
          this.get(0).onsuccess = () => stayBusy.call(this);
        };
      }
      add('in flight');
      await new Promise<void>((next) => queueMicrotask(() => queueMicrotask(next)));
      dispatchEvent(new Event('pagehide'));
      // The node lives on here, and finishes the write.
      if (when === 'after') await tab.use((node) => node.close());
    }, moment);
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['in flight']);
  });

  test('a change that waits for the node survives its tab', async () => {
    const setup = fresh();
    const [page, holder] = [await open(setup), await open(setup)];
    await holder.setPaused(true);
    await page.run(() => add('waits'));
    await page.reload();
    await holder.setPaused(false);
    expect(await itemsAt(await open(setup), 1)).toEqual(['waits']);
  });

  test('an edit that the page makes as it closes survives', async () => {
    const setup = { ...fresh(), persists: kind.form === 'state' };
    const page = await open(setup);
    await page.run(() => (globalThis as unknown as PageGlobals).addEventListener('pagehide', () => add('draft')));
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect([await itemsAt(page, 0), await page.run(() => [events, stashed()])]).toEqual([['draft'], [[], []]]);
  });

  test('changes whose writes fail are saved in order once the database is back', async () => {
    const setup = fresh();
    const page = await open(setup);
    const failed = await page.run(async () => {
      setLost(true);
      add('one');
      const isRejected = await app.saved().then(Boolean, () => true);
      add('two');
      return [isRejected, (await statusWhen((status) => status.needsReload === true)).unconfirmed];
    });
    expect([failed, await itemsAt(page, 2)]).toEqual([
      [true, 2],
      ['one', 'two'],
    ]);
    await page.run(() => (setLost(false), statusWhen((status) => status.needsReload === undefined)));
    expect([await itemsAt(page, 2), await page.run(() => stashed())]).toEqual([['one', 'two'], []]);
    expect(await itemsAt(await open(setup), 2)).toEqual(['one', 'two']);
  });

  test('changes survive the reload that a lost database needs', async () => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(() => (setLost(true), add('one'), statusWhen((status) => status.needsReload === true)));
    await page.run(() => add('two'));
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['one', 'two']);
  });

  test('a full browser says so, and keeps a change stashed through further attempts and a reload', async () => {
    const setup = fresh();
    const page = await open(setup);
    const outcome = await page.run(async () => {
      setFull(true);
      add('one');
      const attempts = [];
      for (let n = 0; n < 3; n += 1)
        attempts.push(
          await app.saved().then(
            () => 'saved',
            () => 'failed',
          ),
        );
      return [attempts, stashed().length, app.status.isStorageFull, app.status.needsReload === true];
    });
    expect(outcome).toEqual([['failed', 'failed', 'failed'], 1, true, false]);
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['one']);
  });

  test('the next start reports a change for which neither the database nor the stash had room', async () => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(async () => {
      leaveRoom(500);
      setFull(true);
      add('x'.repeat(1_000));
      await app.saved().catch(() => undefined);
    });
    await page.reload();
    await page.run((given) => (leaveRoom(Infinity), start(given), app.saved()), setup);
    expect(await page.run(() => [events, stashed()])).toEqual([
      [expect.stringMatching(/^call-rejected .*no room/)],
      [],
    ]);
  });

  test('the status says that storage is blocked, until the app starts', async () => {
    const [setup, page] = [fresh(), await blank()];
    const status = await page.run((given) => (setLost(true), start(given), app.ready.catch(() => app.status)), setup);
    expect(status).toMatchObject({ isStorageBlocked: true });
    expect(await page.run(() => (setLost(false), app.saved().then(() => app.status)))).not.toHaveProperty(
      'isStorageBlocked',
    );
  });

  test('a start that fails once is tried again, with the edits so far', async () => {
    const [setup, page] = [fresh(), await blank()];
    await page.run(async (given) => {
      setLost(true);
      start(given);
      await new Promise((failed) => app.events$.subscribe(failed));
      setLost(false);
      add('early');
      await app.ready;
      await app.saved();
    }, setup);
    expect(await itemsAt(await open(setup), 0)).toEqual(['early']);
  });

  test.each([
    ['running', true],
    ['starting', false],
  ])(
    'another tab saves the change of a hidden, sleeping one that was %s, and it counts once',
    async (_state, isReady) => {
      const setup = fresh();
      const [sleeper, holder] = [await (isReady ? open(setup) : blank()), await open(setup)];
      await holder.setPaused(true);
      await sleeper.run((given) => (given && start(given), add('asleep'), hide()), !isReady && setup);
      await sleeper.setFrozen(true);
      await holder.setPaused(false);
      const heir = await open(setup);
      expect(await itemsAt(heir, 1)).toEqual(['asleep']);
      // A checkpoint hides the change from the sleeper's replay.
      await heir.run(async () => {
        for (let at = 0; at < 1_100; at += 1) await Promise.resolve(add(`${at}`));
        await app.saved();
      });
      await sleeper.setFrozen(false);
      await write(sleeper, 'awake');
      for (const page of [sleeper, await open(setup)]) expect(await itemsAt(page, 1_102)).toHaveLength(1_102);
    },
  );

  test('a freeze during a write undoes nothing', async () => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(async () => {
      const { document } = globalThis as unknown as { document: PageGlobals };
      add('in flight');
      await new Promise<void>((next) => queueMicrotask(() => queueMicrotask(next)));
      for (const type of ['freeze', 'resume']) document.dispatchEvent(new Event(type));
      await app.saved();
    });
    expect([await itemsAt(page, 0), await itemsAt(await open(setup), 0)]).toEqual([['in flight'], ['in flight']]);
  });

  test('an invite waits for its inviter across a hand-over and a reload', async () => {
    const setup = fresh();
    const [bob, first] = [await friend(setup), await open(setup)];
    bob.list.add('from Bob');
    await bob.leave();
    const joining = bob.welcome(first, true);
    const waiting = () => tab.use((node) => node.pals.waiting().length);
    expect(await first.run(waiting)).toBe(1);
    const second = await open(setup);
    await second.reload();
    await second.run((given) => (start(given), app.ready), setup);
    expect(await second.run(waiting)).toBe(1);
    await bob.comeBack();
    expect(await itemsAt(second, 1)).toEqual(['from Bob']);
    await second.close();
    await joining;
  });

  test('a tab does not use an invite again that another tab has given up', async () => {
    const setup = fresh();
    const [bob, first] = [await friend(setup), await open(setup)];
    await bob.leave();
    const joining = bob.welcome(first, true).catch(String);
    const waiting = () => tab.use((node) => node.pals.waiting().length);
    expect(await first.run(waiting)).toBe(1);
    const second = await open(setup);
    await second.run(() => tab.use(({ pals }) => pals.uninvite(pals.waiting()[0])));
    await second.close();
    expect(await joining).toContain('does not use the link again');
    expect(await first.run(waiting)).toBe(0);
  });

  test('a hot reload and a double mount keep the state, and the changes made around them', async () => {
    const [setup, page] = [fresh(), await blank()];
    await page.run(async (given) => {
      start(given);
      void app.close();
      start(given, true);
      add('early');
      await app.ready;
      add('old store');
      start(given);
      await app.ready;
      start(given, true);
      if (given.form === 'state') add('between');
      await app.ready;
      if (given.form !== 'state') add('between');
      await app.saved();
    }, setup);
    const all = ['early', 'old store', 'between'];
    expect([await itemsAt(page, 3), await itemsAt(await open(setup), 3)]).toEqual([all, all]);
    expect(page.complaints).toEqual([]);
  });
});

suite('tabNode', () => {
  const fresh = (): Setup => ({ form: 'state', dir: `ann-${(dirs += 1)}` });

  test('changes wait, and count as unconfirmed, while the tab with the node is paused', async () => {
    const setup = fresh();
    const [other, holder] = [await open(setup), await open(setup)];
    await holder.setPaused(true);
    await other.run(() => (add('waits'), statusWhen(({ unconfirmed }) => unconfirmed === 1)));
    await holder.setPaused(false);
    expect(await itemsAt(holder, 1)).toEqual(['waits']);
  });

  test('a tab that closes its app right after a change saves it first', async () => {
    const setup = fresh();
    const [other, holder] = [await open(setup), await open(setup)];
    await other.run(() => (add('last'), app.close()));
    expect(await itemsAt(holder, 1)).toEqual(['last']);
  });

  test('closing an app before its start saves the edits so far', async () => {
    const [setup, page] = [fresh(), await blank()];
    await page.run((given) => (start(given), add('early'), app.close()), setup);
    expect(await itemsAt(await open(setup), 1)).toEqual(['early']);
  });

  test('close rejects if the running app fails to close', async () => {
    const [setup, page] = [fresh(), await open(fresh())];
    const outcome = await page.run(async (given) => {
      start(given);
      await app.close();
      await tab.use((node) => {
        const { run } = node;
        const failing = { close: () => Promise.reject(new Error('No disk.')) };
        Object.assign(node, {
          run: async (name: string, agent: Agent) => Object.assign(await run(name, agent), failing),
        });
      });
      start(given);
      await app.ready;
      return app.close().then(String, (error: Error) => [error.message, events]);
    }, setup);
    expect(outcome).toEqual(['No disk.', ['failed No disk.']]);
  });

  test('a store that persists itself has an early edit once, also at its first start', async () => {
    const [setup, page] = [{ ...fresh(), persists: true }, await blank()];
    await page.run(
      ({ dir }) =>
        (globalThis as unknown as { createNode: typeof createNode }).createNode({ dir }).then(() => undefined),
      setup,
    );
    await reloadAfterEarly(page, setup, 'early');
    await page.run((given) => (start(given), app.saved()), setup);
    expect([await itemsAt(page, 1), await page.run(() => events)]).toEqual([['early'], []]);
  });

  test('a store that loads after the timeout is shared all the same', async () => {
    const setup: Setup = { dir: 'late', form: 'state', persists: true, loadsLate: true };
    const [page, bob] = [await blank(), await friend(setup)];
    const codeOf = (given: Setup) => (start(given), app.ready.catch(({ code }) => code as string));
    expect(await page.run(codeOf, setup)).toBe('HEARSAY_TIMEOUT');
    await bob.welcome(page);
    await page.run(() => load());
    await write(page, 'late');
    expect(await bob.has(1)).toEqual({ items: ['late'], count: 1 });
  });

  test('an edit of a store that has not loaded counts as unconfirmed, and is not called saved', async () => {
    const page = await blank();
    const edit = async (given: Setup) => {
      start(given);
      add('early');
      return [app.status.unconfirmed, await app.saved().catch(({ code }) => code as string)];
    };
    const setup: Setup = { dir: 'unloaded', form: 'state', persists: true, loadsLate: true };
    expect(await page.run(edit, setup)).toEqual([1, 'HEARSAY_TIMEOUT']);
  });

  test('a chunk that does not load keeps the edits for the reload that the status asks for', async () => {
    const scripts = await bundleInChunks(PAGE);
    const [path, chunk] = Object.entries(scripts).find(([name]) => name.startsWith('/run-in-group'))!;
    const [setup, host] = [{ ...fresh(), group: 'trip' }, await serve(scripts)];
    delete scripts[path];
    tabs.push(await browser!.open(`http://127.0.0.1:${host.port}/`));
    const page = tabs.at(-1)!;
    const outcome = await page.run(async (given) => {
      start(given);
      const code = await app.ready.catch((error: { code: string }) => error.code);
      add('bread');
      return [code, app.status];
    }, setup);
    expect(outcome).toEqual(['HEARSAY_NOT_LOADED', expect.objectContaining({ unconfirmed: 1, needsReload: true })]);
    scripts[path] = chunk;
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['bread']);
    host.close();
  });

  test.each(['hands over', 'closes'])('a wiped database doubles nothing, if the tab with the node %s', async (how) => {
    const setup = { ...fresh(), persists: true };
    const [other, holder] = [await open(setup), await open(setup)];
    await write(holder, 'old');
    await itemsAt(other, 1);
    await holder.clearDatabases();
    if (how === 'closes') await holder.close();
    await write(other, 'new');
    const before = await itemsAt(other, 0);
    if (how === 'hands over') expect([before, holder.complaints]).toEqual([['old', 'new'], []]);
    await other.reload();
    await other.run((given) => (start(given), app.ready), setup);
    expect(await itemsAt(other, 0)).toEqual(before);
  });

  test('tabs share the node without Web Locks, as on plain HTTP', async () => {
    const setup = fresh();
    const [first, second] = [await open(setup, 'plain.example'), await open(setup, 'plain.example')];
    await write(first, 'one');
    await write(second, 'two');
    expect(await itemsAt(first, 2)).toEqual(['one', 'two']);
  });

  test('createNode tells a second opening in the same page from another tab', async () => {
    const [first, second] = [await blank(), await blank()];
    const attempt = (): Promise<string> =>
      (globalThis as unknown as { createNode: typeof createNode }).createNode({ dir: 'twice' }).then(
        () => 'opened',
        (error: Error) => error.message,
      );
    expect(await first.run(attempt)).toBe('opened');
    expect(await first.run(attempt)).toMatch(/^This page has opened twice already.*tabNode/);
    expect(await second.run(attempt)).toMatch(/^Another tab is using twice.*tabNode/);
  });
});
