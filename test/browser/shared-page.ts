/** Serves pages that use `share`, and works their bar as a user does. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from '@jest/globals';
import { build, type BuildOptions } from 'esbuild';
import { end, newDir } from '../tools/cli/processes.ts';
import { SEED, startRelay, type Relay } from '../tools/cli/relay-process.ts';
import { expectAccessible } from '../tools/web/support.ts';
import { layoutFaults } from './bar-layout.ts';
import { openBrowser, type Browser, type Chromium, type Tab } from './chromium.ts';

export const ROOT: string = fileURLToPath(new URL('../..', import.meta.url));
export const PHONE = { width: 390, height: 720, scale: 2, isPhone: true } as const;

const TYPES: Readonly<Record<string, string>> = {
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.json': 'application/json',
};
/** The packaged Chromium has hardly any fonts. */
export const FONT: Buffer = readFileSync(
  createRequire(import.meta.url).resolve(
    '@fontsource-variable/atkinson-hyperlegible-next/files/atkinson-hyperlegible-next-latin-wght-normal.woff2',
  ),
);
export const FONT_STYLE = `@font-face { font-family: Text; src: url(/font.woff2); font-weight: 200 800 }
  :root:root { font-family: Text; --hearsay-font: Text }`;

export interface Site {
  /** Restarts the relay with another `--store`. */
  resizeRelay(size: string): Promise<void>;
  readonly url: string;
  readonly relay: Relay;
  readonly browser: Browser;
  /** By path. A request for a missing file loses its connection. */
  readonly files: Map<string, string | Uint8Array>;
  /** Stops the relay for the time of `work`. */
  withoutRelay(work: () => Promise<void>): Promise<void>;
  close(): Promise<void>;
}

/** The packaged Chromium does not find the fonts that it has unpacked, and dies when an input needs one. */
export function withFonts(chromium: Chromium): Chromium {
  const [fonts, dir] = [chromium.env['FONTCONFIG_PATH'], newDir()];
  if (fonts === undefined) return chromium;
  mkdirSync(dir, { recursive: true });
  writeFileSync(`${dir}/fonts.conf`, `<fontconfig><dir>${fonts}</dir><cachedir>${dir}</cachedir></fontconfig>`);
  return { ...chromium, env: { ...chromium.env, FONTCONFIG_PATH: dir } };
}

export async function serveFiles(files: ReadonlyMap<string, string | Uint8Array>, policy?: string) {
  const server = createServer((request, response) => {
    const path = request.url!.split('?')[0]!;
    if (!files.has(path)) return void request.socket.destroy();
    if (policy !== undefined) response.setHeader('Content-Security-Policy', policy);
    response.writeHead(200, { 'Content-Type': TYPES[extname(path)] ?? 'text/html', 'Cache-Control': 'no-store' });
    response.end(files.get(path));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close: () => server.close().closeAllConnections(),
  };
}

/** Starts a storing relay, a static host and a browser. @param policy makes the pages' Content-Security-Policy */
export async function openSite(
  chromium: Chromium,
  policy?: (relay: string) => string,
  relayFlags: readonly string[] = [],
): Promise<Site> {
  const flags = ['--store', '256MB', '-d', newDir(), ...relayFlags];
  const [relay, browser] = await Promise.all([
    startRelay(flags, { HEARSAY_SEED: SEED }),
    openBrowser(withFonts(chromium)),
  ]);
  const files = new Map<string, string | Uint8Array>([
    ['/font.woff2', FONT],
    ['/font.css', FONT_STYLE],
    ['/favicon.ico', ''],
  ]);
  const host = await serveFiles(files, policy?.(relay.url));
  let running = relay;
  const withoutRelay = async (work: () => Promise<void>): Promise<void> => {
    await end(running);
    try {
      await work();
    } finally {
      running = await startRelay(flags, { HEARSAY_SEED: SEED, PORT: String(relay.port) });
    }
  };
  const resizeRelay = async (size: string): Promise<void> => {
    flags[1] = size;
    await withoutRelay(async () => undefined);
  };
  const close = async (): Promise<void> => {
    await browser.close();
    host.close();
    await end(running);
  };
  return {
    url: host.url,
    relay,
    browser,
    files,
    withoutRelay,
    resizeRelay,
    close,
  };
}

/** Bundles a page from the sources. @returns `/page.js`, and `/page.css` if it imports a style sheet */
export async function bundlePage(options: BuildOptions): Promise<[path: string, text: string][]> {
  const folders = { react: 'react.ts', share: 'share/index.ts', stores: 'stores/index.ts' };
  const alias = Object.entries(folders).map(([name, path]) => [`hearsay/${name}`, `${ROOT}src/integrations/${path}`]);
  const { outputFiles } = await build({
    tsconfig: `${ROOT}config/tsconfig.browser.json`,
    alias: { hearsay: `${ROOT}src/index.ts`, ...(Object.fromEntries(alias) as object) },
    jsx: 'automatic',
    bundle: true,
    format: 'esm',
    outfile: '/page.js',
    ...options,
    write: false,
  });
  return outputFiles.map(({ path, text }) => [`/page${extname(path)}`, text]);
}

interface Element {
  readonly textContent: string;
  readonly value?: string;
  readonly shadowRoot: Root | null;
  checkVisibility(): boolean;
  getBoundingClientRect(): { x: number; y: number; width: number; height: number };
  click(): void;
  focus(): void;
}
interface Root {
  querySelectorAll(selector: string): Iterable<Element>;
  readonly activeElement: (Element & { getAttribute(name: string): string | null }) | null;
}
declare const document: Root;

export interface Found {
  readonly text: string;
  readonly x: number;
  readonly y: number;
}

/** Waits until a visible element of the page or its bar begins with a text, also across reloads, and acts on it. */
export async function find(
  tab: Pick<Tab, 'run'>,
  selector: string,
  start = '',
  action?: 'click' | 'focus',
): Promise<Found> {
  const look = async (query: string, text: string, act: typeof action | null): Promise<Found> => {
    const textOf = (element: Element): string => element.value || element.textContent;
    for (const endMs = Date.now() + 90_000; ; await new Promise((next) => setTimeout(next, 25))) {
      const roots = [document, ...[...document.querySelectorAll('hearsay-bar')].flatMap((bar) => bar.shadowRoot ?? [])];
      const all = (what: string): Element[] =>
        roots.flatMap((root) => [...root.querySelectorAll(what)]).filter((one) => one.checkVisibility());
      const found = all(query).find((one) => textOf(one).startsWith(text));
      if (Date.now() > endMs)
        throw new Error(`No ${query} "${text}" in: ${all('body, .bar, dialog').map(textOf).join(' | ')}`);
      if (found === undefined) continue;
      const [{ x, y, width, height }, shown] = [found.getBoundingClientRect(), textOf(found)];
      if (act) found[act]();
      return { text: shown, x: x + width / 2, y: y + height / 2 };
    }
  };
  return tab.run(look, selector, start, action ?? null).catch((error: Error) => {
    if (!/navigated|context was destroyed|Cannot find (default execution )?context/.test(error.message)) throw error;
    return find(tab, selector, start, action);
  });
}

export async function press(tab: Pick<Tab, 'run'>, label: string, within = ''): Promise<void> {
  await find(tab, `${within} button`, label, 'click');
}

/** Answers the question of a personal link with yes. */
export async function agreed(tab: Tab): Promise<Tab> {
  await find(tab, 'dialog h2', 'Join as ');
  await press(tab, 'Join', '.prompt');
  return tab;
}

/** Types into a field, and presses Enter. */
export async function enter(tab: Tab, selector: string, text: string): Promise<void> {
  await find(tab, selector, '', 'focus');
  await tab.write(text);
  await tab.press('Enter');
}

/** Makes a link in the bar, and leaves the dialog open. @param own the user's name, if the bar asks for it */
export async function invite(tab: Tab, name: string, own?: string): Promise<string> {
  await press(tab, 'Invite', '.pill');
  await find(tab, 'dialog form input', '', 'focus');
  if (own !== undefined) await tab.write(own).then(() => tab.press('Tab'));
  await tab.write(name);
  await tab.press('Enter');
  return (await find(tab, 'input[readonly], .problem')).text;
}

/** The label or the text of the element that has the focus. */
export function focused(tab: Tab): Promise<string> {
  return tab.run(() => {
    const active = document.activeElement!.shadowRoot?.activeElement ?? document.activeElement!;
    return active.getAttribute('aria-label') ?? active.textContent;
  });
}

/**
 * Checks the page with axe on a phone, light and dark, and the bar's words at both widths, also half as long again.
 * `SCREENSHOTS=<folder>` saves what it looks like.
 */
export async function expectUsable(tab: Tab, name: string, width: number = PHONE.width): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  for (const one of [320, PHONE.width]) {
    await tab.emulate({ ...PHONE, width: one });
    for (const stretch of [1, 1.5])
      expect({ name, width: one, stretch, faults: await layoutFaults(tab, one, stretch) }).toEqual({
        name,
        width: one,
        stretch,
        faults: [],
      });
    for (const isDark of folder ? [true, false] : []) {
      await tab.emulate({ ...PHONE, width: one, isDark });
      writeFileSync(`${folder}/${name}-${one}-${isDark ? 'dark' : 'light'}.png`, await tab.picture('png'));
    }
  }
  for (const isDark of [true, false]) {
    await tab.emulate({ ...PHONE, width, isDark });
    await expectAccessible(tab);
  }
}
