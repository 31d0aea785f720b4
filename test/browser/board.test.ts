/** examples/board, as two people use it through a relay. `PICTURE=1` rewrites docs/pictures/board.webp. */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { MemoryLevel } from 'memory-level';
import { createNode } from '../../src/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { findChromium, openBrowser } from './chromium.ts';
import type { Browser, Tab } from './chromium.ts';
import { serve } from './web-server.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const FONT = createRequire(import.meta.url).resolve(
  '@fontsource-variable/atkinson-hyperlegible-next/files/atkinson-hyperlegible-next-latin-wght-normal.woff2',
);

interface Element {
  readonly textContent: string;
  readonly value?: string;
  click(): void;
  focus(): void;
}
declare const document: { querySelectorAll(selector: string): Iterable<Element>; body: { innerHTML: string } };

async function page(relay: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [`${ROOT}examples/board/src/main.tsx`],
    tsconfig: `${ROOT}config/tsconfig.browser.json`,
    alias: {
      hearsay: `${ROOT}src/index.ts`,
      'hearsay/react': `${ROOT}src/integrations/react.ts`,
      'hearsay/stores': `${ROOT}src/integrations/stores/index.ts`,
    },
    define: { 'import.meta.env.VITE_RELAY': JSON.stringify(relay) },
    jsx: 'automatic',
    bundle: true,
    format: 'esm',
    outdir: '/',
    write: false,
  });
  const [script, style] = outputFiles.map(({ text }) => text);
  const html = `<style>${style} :root { font-family: Text } input { font-family: Text !important }</style><div id="root"></div>`;
  // The packaged Chromium has hardly any fonts.
  return `document.fonts.add(await new FontFace('Text', 'url(data:font/woff2;base64,${readFileSync(FONT, 'base64')})', { weight: '200 800' }).load());
    document.querySelector('style').remove();
    document.body.innerHTML = ${JSON.stringify(html)};
    ${script}`;
}

/** Waits until an element matches, acts on it, and returns its value or text. */
function find(tab: Tab, selector: string, text = '', action?: 'click' | 'focus'): Promise<string> {
  return tab.run(
    async (query, start, act) => {
      for (; ; await new Promise((next) => setTimeout(next, 20)))
        for (const element of document.querySelectorAll(query)) {
          const shown = element.value || element.textContent;
          if (shown.startsWith(start)) return (act && element[act](), shown);
        }
    },
    selector,
    text,
    action,
  );
}

async function add(tab: Tab, column: string, ...titles: string[]): Promise<void> {
  for (const title of titles) {
    await find(tab, `[aria-label="Add a card to ${column}"]`, '', 'focus');
    await tab.write(title);
    await tab.press('Enter');
    await find(tab, `[aria-label="${column}"] article input`, title);
  }
}

async function draw(browser: Browser, tabs: readonly Tab[]): Promise<void> {
  let html = '<body style="margin: 0; padding: 16px; display: flex; gap: 16px; background: #cfd2e0">';
  for (const [at, tab] of tabs.entries()) {
    await tab.emulate({ width: 720, height: 400, scale: 2, isDark: at === 1 });
    const data = Buffer.from(await tab.picture()).toString('base64');
    html += `<img width="720" style="border-radius: 12px" src="data:image/webp;base64,${data}">`;
  }
  const sheet = await browser.open(`data:text/html,${encodeURIComponent(html)}`);
  await sheet.emulate({ width: 1488, height: 432 });
  writeFileSync(`${ROOT}docs/pictures/board.webp`, await sheet.picture());
}

const chromium = await findChromium();

(chromium === undefined ? test.skip : test)('two people share a board, first together and then in turns', async () => {
  const relay = await createNode({
    store: new MemoryLevel(),
    identity: createIdentity(),
    listen: 'ws://127.0.0.1:0',
    relay: 'anybody',
    storeForAnybody: { maxBytes: 2 ** 28 },
  });
  const server = await serve({ '/page.js': await page(relay.addresses[0]!.split('#')[0]!) });
  const [url, browser] = [`http://127.0.0.1:${server.port}/`, await openBrowser(chromium!)];
  try {
    // Ann has the default profile, which outlives her tabs.
    const ann = await browser.open(url);
    await ann.run(
      () => ((globalThis as unknown as { localStorage: Record<string, string> }).localStorage['name'] = 'Ann'),
    );
    await ann.reload();
    await add(ann, 'To do', 'Book the ferry', 'Pack the tent', 'Buy a map');
    await find(ann, '.invite', '', 'click');
    const bob = await browser.open(await find(ann, '.link input, [role=alert]'), 'Bob');
    await find(bob, '[aria-label="To do"] article input', 'Buy a map');
    await add(bob, 'Done', 'Pick the dates', 'Borrow a stove');
    await find(bob, '[aria-label="Move to Doing"]', '', 'click');
    expect(await find(ann, '[aria-label="Doing"] article input')).toBe('Book the ferry');
    await add(ann, 'Doing', 'Plan the route');
    await find(bob, '[aria-label="Doing"] article input', 'Plan the route');
    expect([await find(ann, '.online li'), await find(bob, '.online li')]).toEqual(['Bob', 'Ann']);
    for (const tab of [ann, bob]) await find(tab, '.status', 'All sent');
    if (process.env['PICTURE']) await draw(browser, [ann, bob]);

    await ann.close();
    await add(bob, 'To do', 'Fix the bike');
    await find(bob, '.status', 'All sent');
    await bob.close();
    const back = await browser.open(url);
    await find(back, '[aria-label="To do"] article input', 'Fix the bike');
    await relay.close();
    await add(back, 'To do', 'Alone');
    expect(await find(back, '.status.unsent')).toBe('1 unsent');
  } finally {
    await Promise.all([browser.close(), relay.close()]);
    server.close();
  }
});
