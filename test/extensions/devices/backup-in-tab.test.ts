/** A browser deletes the data of a page, and the user is back from a file. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { createNode as create, HearsayNode } from '../../../src/index.ts';
import { findChromium, openBrowser, type Browser, type Tab } from '../../browser/chromium.ts';
import { bundle, serve, type WebServer } from '../../browser/web-server.ts';

// In the pages.
declare const createNode: typeof create;
declare const requestAnimationFrame: (draw: () => void) => void;
declare global {
  var node: HearsayNode;
}

interface File {
  readonly data: readonly number[];
  readonly words: string;
}

const chromium = await findChromium();
let browser: Browser;
let server: WebServer;

beforeAll(async () => {
  if (chromium === undefined) return;
  browser = await openBrowser(chromium);
  server = await serve({
    '/page.js': await bundle("import { createNode } from 'hearsay'; globalThis.createNode = createNode;"),
  });
});
afterAll(async () => {
  await browser?.close();
  server?.close();
});

const read = (tab: Tab): Promise<readonly string[]> =>
  tab.run(async () => (await node.group<string>('notes')).history.map(({ from, data }) => `${from.name}: ${data}`));

const inBrowser = (): void => {
  test('a tab whose databases were deleted is back from its file, and does not freeze while it seals it', async () => {
    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    const id = await tab.run(async () => {
      globalThis.node = await createNode({ dir: 'notes', name: 'Ann' });
      await (await node.group('notes')).send('Buy stamps');
      return node.id;
    });
    const { file, frames } = await tab.run(async () => {
      let frames = 0;
      const draw = (): void => {
        frames += 1;
        requestAnimationFrame(draw);
      };
      draw();
      const { data, words } = await node.me.backup();
      return { file: { data: [...data], words }, frames };
    });
    expect(frames).toBeGreaterThan(5);
    await tab.run(() => node.close());
    await tab.clearDatabases();
    await tab.reload();
    const next = await tab.run(async ({ data, words }: File) => {
      globalThis.node = await createNode({ dir: 'notes', backup: { data: Uint8Array.from(data), words } });
      return node.id;
    }, file);
    expect([next === id, await read(tab)]).toEqual([false, ['Ann: Buy stamps']]);
    await tab.close();
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
