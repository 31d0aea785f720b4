/** A browser deletes databases, and keeps pages for later. Nobody loses a message by that. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';
import type { page as inPage } from './page.ts';
import { bundle, serve, type WebServer } from './web-server.ts';

// In the pages.
declare const page: typeof inPage;
declare const indexedDB: {
  databases(): Promise<{ name: string }[]>;
  deleteDatabase(name: string): object;
};
declare const dispatchEvent: (event: object) => boolean;
declare const PageTransitionEvent: new (type: string, options: object) => object;

const chromium = await findChromium();
let browser: Browser;
let server: WebServer;

beforeAll(async () => {
  if (chromium === undefined) return;
  browser = await openBrowser(chromium);
  server = await serve({
    '/page.js': await bundle("import { page } from './test/browser/page.ts'; globalThis.page = page;"),
  });
});
afterAll(async () => {
  await browser?.close();
  server?.close();
});

const inBrowser = (): void => {
  const openTab = (): Promise<Tab> => browser.open(`http://127.0.0.1:${server.port}/`);
  const start = (tab: Tab, dir: string): Promise<string> => tab.run((name) => page.start({ dir: name }), dir);
  const send = (tab: Tab, text: string): Promise<unknown> =>
    tab.run(
      (data) =>
        page.answer(data).then(
          () => 'sent',
          ({ code }: { code: string }) => code,
        ),
      text,
    );

  test('if the databases of a page are deleted while it runs, the node writes everything again', async () => {
    const tab = await openTab();
    const id = await start(tab, 'cleared');
    await send(tab, 'before');
    await tab.clearDatabases();
    expect(await send(tab, 'after')).toBe('sent');
    await tab.run(() => page.close());
    await tab.reload();
    expect(await start(tab, 'cleared')).toBe(id);
    expect(await tab.run(() => page.history())).toEqual(['before', 'after']);
    await tab.close();
  });

  test('a running node does not block the deletion of its databases', async () => {
    const tab = await openTab();
    const id = await start(tab, 'deleted');
    await send(tab, 'before');
    const outcomes = await tab.run(async () => {
      const names = (await indexedDB.databases()).map(({ name }) => name).filter((name) => name.includes('/deleted'));
      const remove = (name: string) =>
        new Promise((end) =>
          Object.assign(indexedDB.deleteDatabase(name), {
            onsuccess: () => end('deleted'),
            onblocked: () => end(name),
          }),
        );
      return Promise.all(names.map(remove));
    });
    expect(new Set(outcomes)).toEqual(new Set(['deleted']));
    expect(await send(tab, 'after')).toBe('sent');
    await tab.run(() => page.close());
    await tab.reload();
    expect([await start(tab, 'deleted'), await tab.run(() => page.history())]).toEqual([id, ['before', 'after']]);
    await tab.close();
  });

  test('a page opens what an earlier version stored', async () => {
    const tab = await openTab();
    const id = await start(tab, 'first');
    await send(tab, 'before');
    await tab.run(() => page.close());
    await tab.run(() => page.copy('first', 'second'));
    expect(await start(tab, 'second')).toBe(id);
    expect(await tab.run(() => page.history())).toEqual(['before']);
    await tab.close();
  });

  test('a page that the browser kept writes nothing when it wakes up, and loads again', async () => {
    const tab = await openTab();
    await start(tab, 'kept');
    await send(tab, 'before');
    const turn = (type: string): Promise<unknown> =>
      tab.run((name) => dispatchEvent(new PageTransitionEvent(name, { persisted: true })), type);
    await turn('pagehide');
    expect(await send(tab, 'meanwhile')).toBe('HEARSAY_STORE_FAILED');
    await turn('pageshow');
    // While the page loads there is none.
    while (await tab.run(() => page.isRunning()).catch(() => true));
    await start(tab, 'kept');
    expect(await tab.run(() => page.history())).toEqual(['before']);
    await tab.close();
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
