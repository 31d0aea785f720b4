/** Runs nodes in the tabs of a real browser, from the same sources as in Node. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';
import { filter, firstValueFrom } from 'rxjs';
import { createNode, defineMarks, withGossip, wsTransport, type AppOf, type HearsayNode } from '../../src/index.ts';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';
import { talk, type page as inPage } from './page.ts';
import { bundle, serve, type WebServer } from './web-server.ts';

// In the pages.
declare const page: typeof inPage;
declare const navigator: object;
declare global {
  var logged: Promise<unknown>;
}

/** A name for 127.0.0.1. Its pages are no secure context, like those from an address in the local network. */
const NAME = 'tab.example';

const WORKER = `
  import { createNode, defineMarks, withGossip } from 'hearsay';
  const marks = defineMarks({ note: (data) => String(data) });
  const notes = withGossip({ onPoke: ({ data }) => marks.invent('note', String(data)) }, { marks, hops: 2 });
  const tabs = new BroadcastChannel('notes');
  const running = createNode({ dir: 'ann' }).then(async (node) => {
    const app = await node.run('notes', notes);
    app.received$.subscribe(({ data }) => tabs.postMessage(data));
    return { node, app };
  });
  globalThis.onconnect = ({ ports: [tab] }) => {
    tab.onmessage = async ({ data: { invite, note } }) => {
      const { node, app } = await running;
      if (invite) await node.pals.redeem(invite);
      if (note) await app.poke('say', note);
    };
  };`;
const WORKER_PAGE = `
  const { port } = new SharedWorker('/worker.js', { type: 'module' });
  new BroadcastChannel('notes').onmessage = ({ data }) => console.log(data);
  const invite = location.hash.slice(1);
  port.postMessage({ invite, note: 'Hello from a tab.' });`;

const chromium = await findChromium();
let browser: Browser;
let server: WebServer;
const dir = mkdtempSync(join(tmpdir(), 'hearsay-browser-'));

beforeAll(async () => {
  if (chromium === undefined) return;
  browser = await openBrowser(chromium, [NAME]);
  server = await serve({
    '/page.js': await bundle("import { page } from './test/browser/page.ts'; globalThis.page = page;"),
  });
});
afterAll(async () => {
  await browser?.close();
  server?.close();
  rmSync(dir, { recursive: true, force: true });
});

let ann: HearsayNode;
let atAnn: AppOf<typeof talk>;
const tabs: Tab[] = [];

const openAnn = async (port: number): Promise<void> => {
  ann = await createNode({
    dir: join(dir, 'ann'),
    listen: `ws://127.0.0.1:${port}`,
    transports: [wsTransport({ origins: ['*'] })],
  });
  atAnn = await ann.run('talk', talk);
};
const openTab = async (host = '127.0.0.1'): Promise<Tab> => {
  const tab = await browser.open(`http://${host}:${server.port}/`);
  tabs.push(tab);
  return tab;
};
const start = (tab: Tab, place: string, wait = false): Promise<string> =>
  tab.run((name, waits) => page.start({ dir: name, wait: waits }), place, wait);
/** What the next call of `atAnn.received$` brings. */
const nextAtAnn = async (): Promise<unknown> => (await firstValueFrom(atAnn.received$)).data;

const inBrowser = (): void => {
  beforeEach(async () => openAnn(await freePort()));
  afterEach(async () => {
    for (const tab of tabs.splice(0)) await tab.close();
    await ann.close();
    rmSync(join(dir, 'ann'), { recursive: true, force: true });
  });

  describe.each([
    { host: '127.0.0.1', locks: true },
    { host: NAME, locks: false },
  ])('on a page from $host', ({ host, locks }) => {
    test('a tab joins by an invite, and both hear each other', async () => {
      const tab = await openTab(host);
      expect(await tab.run(() => 'locks' in navigator)).toBe(locks);
      const id = await start(tab, 'talks');
      expect(await tab.run((link) => page.redeem(link), await ann.pals.invite())).toBe(ann.id);
      expect(ann.pals.mutuals()).toEqual([id]);
      await atAnn.poke('say', 'hello tab');
      expect(await tab.run(() => page.heard(1))).toEqual(['hello tab']);
      const heard = nextAtAnn();
      await tab.run(() => page.say('hello node'));
      expect(await heard).toBe('hello node');
    });

    test('after a reload the node is the same, links again, and hears each line once', async () => {
      const tab = await openTab(host);
      const id = await start(tab, 'reloads');
      await tab.run((link) => page.redeem(link), await ann.pals.invite());
      await atAnn.poke('say', 'before');
      await tab.run(() => page.heard(1));
      await tab.reload();
      await atAnn.poke('say', 'meanwhile');
      expect(await start(tab, 'reloads')).toBe(id);
      await atAnn.poke('say', 'after');
      expect(await tab.run(() => page.heard(2))).toEqual(['meanwhile', 'after']);
      expect(await tab.run(() => page.saved())).toEqual(['before', 'meanwhile', 'after']);
      expect(await tab.run(() => page.mutuals())).toEqual([ann.id]);
    });

    test('one tab at a time holds the database, and the next one takes over when it closes', async () => {
      const [first, second, third] = [await openTab(host), await openTab(host), await openTab(host)];
      const id = await start(first, 'shared');
      const attempt = (tab: Tab): Promise<unknown> =>
        tab.run(() => page.start({ dir: 'shared' }).catch(({ code }) => code));
      expect(await attempt(second)).toBe('HEARSAY_LOCKED');
      expect(await attempt(third)).toBe('HEARSAY_LOCKED');
      const next = [second, third].map((tab) => start(tab, 'shared', true).then((same) => ({ tab, same })));
      await first.close();
      const { tab, same } = await Promise.race(next);
      expect(same).toBe(id);
      expect(await attempt(await openTab(host))).toBe('HEARSAY_LOCKED');
      expect(await (tab === second ? third : second).run(() => page.isRunning())).toBe(false);
      await tab.close();
      expect((await next[tab === second ? 1 : 0])?.same).toBe(id);
    });
  });

  test('messages need no timer, which a hidden tab may not have', async () => {
    const tab = await openTab();
    await start(tab, 'hidden');
    await tab.run((link) => page.redeem(link), await ann.pals.invite());
    await tab.run(() => page.stopTimers());
    for (const line of ['one', 'two']) await atAnn.poke('say', line);
    expect(await tab.run(() => page.heard(2))).toEqual(['one', 'two']);
    const heard = nextAtAnn();
    await tab.run(() => page.say('three'));
    expect(await heard).toBe('three');
  });

  test('a tab can invite others, who reach it through a friend', async () => {
    const tab = await openTab();
    const id = await start(tab, 'invites');
    await tab.run((link) => page.redeem(link), await ann.pals.invite());
    const bob = await createNode({ dir: join(dir, 'bob') });
    try {
      expect(await bob.pals.redeem(await tab.run(() => page.invite()))).toBe(id);
    } finally {
      await bob.close();
    }
  });

  test('a tab joins a group, and has it after a reload', async () => {
    const trip = await ann.group<string>('trip');
    await trip.send('I have the tickets');
    const tab = await openTab();
    await start(tab, 'travels');
    await tab.run((link) => page.accept(link), await trip.invite());
    expect(await tab.run(() => page.history())).toEqual(['I have the tickets']);
    const answer = firstValueFrom(trip.messages$.pipe(filter(({ from }) => !from.me)));
    await tab.run(() => page.answer('great'));
    expect(await answer).toMatchObject({ data: 'great' });
    await tab.reload();
    await start(tab, 'travels');
    expect(await tab.run(() => page.history())).toEqual(['I have the tickets', 'great']);
  });

  test.each([
    { value: 'a value of the node', key: 'm', outcome: 'repaired', lost: ['1 entries of values'] },
    { value: 'the schema', key: 'hschema', outcome: 'set-aside', lost: ['everything in the database'] },
  ])('after damage to $value, the database is $outcome', async ({ key, outcome, lost }) => {
    const tab = await openTab();
    const id = await start(tab, outcome);
    await tab.run((link) => page.redeem(link), await ann.pals.invite());
    await tab.run(() => page.close());
    await tab.run((place, from) => page.spoil(place, from), outcome, key);
    expect(await start(tab, outcome)).toBe(id);
    expect(await tab.run(() => page.damage())).toMatchObject({ outcome, lost });
    expect(await tab.run(() => page.mutuals())).toEqual(outcome === 'repaired' ? [ann.id] : []);
  });

  test('a node in a SharedWorker serves all tabs, and outlives the first', async () => {
    const site = await serve({ '/page.js': await bundle(WORKER_PAGE), '/worker.js': await bundle(WORKER) });
    const marks = defineMarks({ note: (data: unknown) => String(data) });
    const notes = await ann.run(
      'notes',
      withGossip({ onPoke: ({ data }) => marks.invent('note', String(data)) }, { marks, hops: 2 }),
    );
    const listen = (tab: Tab): Promise<void> =>
      tab.run(() => void (globalThis.logged = new Promise((log) => Object.assign(console, { log }))));
    const logged = (tab: Tab): Promise<unknown> => tab.run(() => globalThis.logged);
    try {
      const greeting = firstValueFrom(notes.received$);
      const first = await browser.open(`http://127.0.0.1:${site.port}/#${await ann.pals.invite()}`);
      expect((await greeting).data).toBe('Hello from a tab.');
      const second = await browser.open(`http://127.0.0.1:${site.port}/`);
      tabs.push(first, second);
      for (const tab of [first, second]) await listen(tab);
      await notes.poke('say', 'to both');
      expect([await logged(first), await logged(second)]).toEqual(['to both', 'to both']);
      await first.close();
      await listen(second);
      await notes.poke('say', 'to the second');
      expect(await logged(second)).toBe('to the second');
    } finally {
      site.close();
    }
  });

  test('a tab that is online again dials at once, without waiting for a timer', async () => {
    const tab = await openTab();
    await start(tab, 'offline');
    await tab.run((link) => page.redeem(link), await ann.pals.invite());
    const port = Number(new URL(ann.addresses[0]!).port);
    const lost = tab.run(() => page.lost());
    await ann.close();
    await lost;
    await tab.setOffline(true);
    await openAnn(port);
    await tab.setOffline(false);
    await tab.run(() => page.linked());
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
