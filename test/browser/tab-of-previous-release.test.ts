/** After a deployment or a rollback, tabs of both releases share one node. */
import { afterAll, expect, test } from '@jest/globals';
import type { TabApp, TabNode } from '../../src/index.ts';
import { once } from '../support/once.ts';
import { PREVIOUS, unpack } from '../support/version.ts';
import type { Tab } from './chromium.ts';
import { browser, friend, itemsAt, KINDS, newDir, PAGE, suite, tabs, write, type Setup } from './list-in-tabs.ts';
import { bundle, serve } from './web-server.ts';

declare const tab: TabNode;
declare const app: TabApp;
declare const events: string[];
declare const localStorage: object;
declare const start: (setup: Setup) => void;
declare const add: (item: string) => void;
declare const hide: () => void;
declare const stashed: () => string[];
declare const hasNode: () => boolean;
declare const offer: (id: string) => Promise<void>;
declare const offers: (count: number) => Promise<string[]>;

const SOURCE = `${PAGE}
  import { defineMarks } from 'hearsay';
  console.warn = console.error = (text) => events.push(String(text));
  let openDatabases = 0;
  const [{ open }, { close }] = [IDBFactory.prototype, IDBDatabase.prototype];
  const isStore = (name) => name.startsWith('hearsay/');
  IDBFactory.prototype.open = function (name, ...rest) { openDatabases += isStore(name); return open.call(this, name, ...rest); };
  IDBDatabase.prototype.close = function () { openDatabases -= isStore(this.name); close.call(this); };
  globalThis.hasNode = () => openDatabases > 0;
  const marks = defineMarks({ offer: { schema: (data) => data, key: 'id', ttlMs: 86400000 } });
  let board;
  const boardOf = () => (board ??= tab.run('board', withGossip({}, { marks })));
  globalThis.offer = async (id) => void (await boardOf().publish('offer', { id }));
  globalThis.offers = (count) => new Promise((end) =>
    boardOf().items$('offer').subscribe((all) => all.length >= count && end(all.map(({ data }) => data.id).sort())));`;

const sources = await once('sources-of-previous', (into) => unpack(PREVIOUS, into, 'config', 'tsconfig.json'));
const [today, previous] = [await bundle(SOURCE), await bundle(SOURCE, `${sources}/`)];
const scripts = { '/page.js': today, '/favicon.ico': '' };
const server = await serve(scripts);
afterAll(() => server.close());

async function blank(script: string): Promise<Tab> {
  scripts['/page.js'] = script;
  tabs.push(await browser!.open(`http://127.0.0.1:${server.port}/`));
  return tabs.at(-1)!;
}

async function open(script: string, setup: Setup): Promise<Tab> {
  const page = await blank(script);
  await page.run((given) => (start(given), app.ready), setup);
  return page;
}

async function expectNoProblems(...pages: readonly Tab[]): Promise<void> {
  for (const page of pages) {
    // The browser logs each dial that a hand-over ends.
    const complaints = page.complaints.filter((text) => !text.includes('closed before the connection is established'));
    expect([...complaints, ...(await page.run(() => events))]).toEqual([]);
  }
}

suite.each([
  ["today's release", 'today'],
  ['the previous release', 'previous'],
])('a tab of %s, beside a later tab of the other', (_, release) => {
  const [one, other] = release === 'today' ? [today, previous] : [previous, today];

  test.each([KINDS[0], KINDS[3]])(
    'both change %s, whichever has the node, and a friend gets each change once',
    async (_, kind) => {
      const setup = { ...kind, dir: newDir() };
      const bob = await friend(setup);
      const first = await blank(one);
      await first.run((given) => start(given), setup);
      await bob.welcome(first);
      const second = await open(other, setup);
      const items: string[] = [];
      for (const [holder, guest] of [
        [first, second],
        [second, first],
      ] as const) {
        await holder.run(() => tab.use(() => undefined));
        for (const page of [guest, holder]) {
          items.push(`item ${items.length}`);
          await write(page, items.at(-1)!);
          for (const each of [first, second]) expect(await itemsAt(each, items.length)).toEqual(items);
        }
      }
      await expectNoProblems(first, second);
      await second.close();
      await write(first, 'alone');
      expect(await bob.has(5)).toEqual({ items: [...items, 'alone'], count: 5 });
    },
  );

  test('both publish items, and the visible tab takes the node from the hidden one', async () => {
    const setup = { form: 'state', dir: newDir() } as const;
    const [first, second] = [await open(one, setup), await open(other, setup)];
    await first.run(() => offer('tent'));
    await second.run(() => offer('drill'));
    await first.run(() => tab.use(() => undefined).then(hide));
    await second.run(() => offer('kite'));
    for (const page of [first, second]) expect(await page.run(() => offers(3))).toEqual(['drill', 'kite', 'tent']);
    expect([await first.run(() => hasNode()), await second.run(() => hasNode())]).toEqual([false, true]);
    await expectNoProblems(first, second);
  });

  test.each(['state', 'inPlace'] as const)('the later tab takes its stashed change under `%s`', async (form) => {
    const setup = { form, dir: newDir() };
    const [holder, closing] = [await open(one, setup), await blank(one)];
    await holder.setPaused(true, 'tab.use');
    await closing.run((given) => (start(given), add('unsaved')), setup);
    await closing.reload();
    expect(await closing.run(() => Object.keys(localStorage).filter((key) => key.includes('unsaved')))).toHaveLength(1);
    await holder.close();
    const later = await open(other, setup);
    await later.run(() => app.saved());
    expect([await itemsAt(later, 1), await later.run(() => stashed())]).toEqual([['unsaved'], []]);
    await expectNoProblems(later);
  });
});
