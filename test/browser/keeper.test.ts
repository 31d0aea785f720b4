/** Two browser profiles share a store in a group: first online together, then never together. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode, wsTransport } from '../../src/index.ts';
import { findChromium, openBrowser, type Tab } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

const PAGE = `
  import { filter, firstValueFrom } from 'rxjs';
  import { createStore } from 'zustand/vanilla';
  import { createNode, withGossip } from 'hearsay';
  import { zustandState } from './src/integrations/stores/index.ts';
  const store = createStore(() => ({ cards: [] }));
  let group, app;
  const until = (fits) => firstValueFrom(app.status$.pipe(filter(fits)));
  globalThis.enter = async (name, keeper, link) => {
    const node = await createNode({ dir: 'board', name, keepers: [keeper] });
    group = await (link ? node.accept(link, { as: 'board' }) : node.group('board'));
    app = await node.run('board', withGossip(store, { state: zustandState(['cards']) }), { in: group });
    await until(({ isCaughtUp }) => isCaughtUp);
    return store.getState().cards.map(({ id }) => id).sort();
  };
  globalThis.invite = () => group.invite();
  globalThis.add = async (id) => {
    store.setState(({ cards }) => ({ cards: [...cards, { id }] }));
    await app.saved();
  };
  globalThis.confirmed = () => until(({ unconfirmed }) => unconfirmed === 0);`;
declare const enter: (name: string, keeper: string, link: string) => Promise<string[]>;
declare const invite: () => Promise<string>;
declare const add: (id: string) => Promise<void>;
declare const confirmed: () => Promise<unknown>;

const chromium = await findChromium();

(chromium === undefined ? test.skip : test)("tabs that are never open together get each other's cards", async () => {
  const [ann, bob] = [await openBrowser(chromium!), await openBrowser(chromium!)];
  const server = await serve({ '/page.js': await bundle(PAGE) });
  const relay = await createNode({
    store: new MemoryLevel(),
    identity: createIdentity(),
    listen: 'ws://127.0.0.1:0',
    transports: [wsTransport({ origins: ['*'] })],
    relay: 'anybody',
    storeForAnybody: { maxBytes: 2 ** 24 },
  });
  const keeper = relay.addresses[0]!.split('#')[0]!;
  const visit = async (name: 'Ann' | 'Bob', cards: string[], link = ''): Promise<Tab> => {
    const tab = await (name === 'Ann' ? ann : bob).open(`http://127.0.0.1:${server.port}/`);
    expect(await tab.run((...args) => enter(...args), name, keeper, link)).toEqual(cards);
    return tab;
  };
  const addAndClose = async (tab: Tab, id: string): Promise<void> => {
    await tab.run((card) => add(card).then(confirmed), id);
    await tab.close();
  };
  try {
    const inviter = await visit('Ann', []);
    await inviter.run(() => add('a'));
    await (await visit('Bob', ['a'], await inviter.run(() => invite()))).close();
    await addAndClose(inviter, 'b');
    await addAndClose(await visit('Bob', ['a', 'b']), 'c');
    await visit('Ann', ['a', 'b', 'c']);
  } finally {
    await Promise.all([ann.close(), bob.close(), relay.close()]);
    server.close();
  }
});
