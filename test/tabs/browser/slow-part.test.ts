/** A page whose code does not load says why. */
import { afterAll, expect, test } from '@jest/globals';
import { findChromium, openBrowser } from '../../browser/chromium.ts';
import { bundle, serve } from '../../browser/web-server.ts';

/** As under Vite 7, the part imports the page, which awaits the part. The page's timers are a hundred times faster. */
const PAGE = `
  import { lazily } from './src/base/util/lazy-import.ts';
  const after = setTimeout;
  globalThis.setTimeout = (run, delayMs) => after(run, delayMs / 100);
  globalThis.printed = new Promise((end) => (console.warn = end));
  const part = '/part.js';
  await lazily(() => import(part))();`;
declare const printed: Promise<string>;

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE), '/part.js': "import '/page.js';" });
const browser = chromium && (await openBrowser(chromium));

afterAll(async () => (server.close(), browser?.close()));

(browser === undefined ? test.skip : test)('a part that waits for a top-level await names that cause', async () => {
  const page = await browser!.open(`http://127.0.0.1:${server.port}/`);
  expect(await page.run(() => printed)).toContain('top-level `await`');
});
