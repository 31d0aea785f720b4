/** examples/board, as two people use it through a relay. `PICTURE=1` rewrites docs/pictures/board.png. */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { end, newDir } from '../tools/cli/processes.ts';
import { startRelay } from '../tools/cli/relay-process.ts';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';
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
interface Input {
  value: string;
  readonly form: { requestSubmit(): void };
}
declare const document: { querySelectorAll(selector: string): Iterable<Element>; readonly activeElement: Input };
declare const MutationObserver: new (listener: () => void) => {
  observe(target: object, options: object): void;
  disconnect(): void;
};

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
    (query, start, act) =>
      new Promise<string>((resolve) => {
        const textOf = (element: Element): string => element.value || element.textContent;
        const look = (): void => {
          const found = [...document.querySelectorAll(query)].find((one) => textOf(one).startsWith(start));
          if (found === undefined) return;
          observer.disconnect();
          resolve(textOf(found));
          if (act) found[act]();
        };
        const observer = new MutationObserver(look);
        observer.observe(document, { subtree: true, childList: true, attributes: true, characterData: true });
        look();
      }),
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
    const data = Buffer.from(await tab.picture('png')).toString('base64');
    html += `<img width="720" style="border-radius: 12px" src="data:image/png;base64,${data}">`;
  }
  const sheet = await browser.open(`data:text/html,${encodeURIComponent(html)}`);
  await sheet.emulate({ width: 1488, height: 432 });
  writeFileSync(`${ROOT}docs/pictures/board.png`, await sheet.picture('png'));
}

const chromium = await findChromium();
const inBrowser = chromium === undefined ? test.skip : test;

inBrowser('the field is empty as soon as a card is added, so that the next title is typed whole', async () => {
  const relay = await startRelay();
  const server = await serve({ '/page.js': await page(relay.url) });
  const browser = await openBrowser(chromium!);
  try {
    const ann = await browser.open(`http://127.0.0.1:${server.port}/`, 'Ann');
    await find(ann, '[aria-label="Add a card to To do"]', '', 'focus');
    await ann.write('Book the ferry');
    expect(await ann.run(() => (document.activeElement.form.requestSubmit(), document.activeElement.value))).toBe('');
    expect(await find(ann, 'article input')).toBe('Book the ferry');
  } finally {
    await browser.close();
    server.close();
    await end(relay);
  }
});

inBrowser('two people share a board, first together and then in turns', async () => {
  const relay = await startRelay(['--store', '256MB', '-d', newDir()]);
  const server = await serve({ '/page.js': await page(relay.url) });
  const [url, browser] = [`http://127.0.0.1:${server.port}/`, await openBrowser(chromium!)];
  try {
    // Ann has the default profile, which outlives her tabs.
    const ann = await browser.open(url);
    await ann.run(
      () => ((globalThis as unknown as { localStorage: Record<string, string> }).localStorage['name'] = 'Ann'),
    );
    await ann.reload();
    await add(ann, 'To do', 'Book the ferry', 'Pack the tent', 'Buy a map');
    await find(ann, '.status:not(.unsent)', 'Only you');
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
    await end(relay);
    await add(back, 'To do', 'Alone');
    expect(await find(back, '.status.unsent')).toBe('1 unsent');
  } finally {
    await browser.close();
    server.close();
  }
});
