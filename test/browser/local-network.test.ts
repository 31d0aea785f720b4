/**
 * Chrome asks the user before a page of the web dials this computer or its network. A page must not cause that for
 * nothing.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';
import { createNode, wsTransport, type HearsayNode } from '../../src/index.ts';
import { findChromium, openBrowser, type Browser } from './chromium.ts';
import type { page as inPage } from './page.ts';
import { bundle, serve, type WebServer } from './web-server.ts';

// In the page.
declare const page: typeof inPage;
declare const dialled: ReadonlySet<string>;
declare const navigator: {
  readonly permissions: { query(of: { readonly name: string }): Promise<{ readonly state: string }> };
};

/** The page and Ann's node are on the web, as far as the browser knows. */
const [SITE, ANN] = ['notes.example', 'ann.example'];
const SCRIPT = `
import { page } from './test/browser/page.ts';
const dialled = new Set();
const { WebSocket } = globalThis;
Object.assign(globalThis, { page, dialled, WebSocket: class extends WebSocket {
  constructor(url, protocol) {
    super(url, protocol);
    dialled.add(new URL(url).hostname);
  }
} });`;
const AS_FIREFOX = `navigator.permissions.query = async ({ name }) => {
  if (name !== 'local-network') throw new TypeError(name);
  return { state: 'prompt' };
};`;

const chromium = await findChromium();
const dir = mkdtempSync(join(tmpdir(), 'hearsay-local-'));
let server: WebServer;
let ann: HearsayNode;
let startAnn: () => Promise<HearsayNode>;
let browser: Browser;

beforeAll(async () => {
  if (chromium === undefined) return;
  server = await serve({ '/page.js': await bundle(SCRIPT) });
  const transports = [wsTransport({ origins: ['*'] })];
  const port = await freePort();
  startAnn = () => createNode({ dir, listen: `ws://127.0.0.1:${port}`, announce: `ws://${ANN}:${port}`, transports });
  const spaces = [server.port, port].map((one) => `127.0.0.1:${one}=public`).join();
  browser = await openBrowser(
    chromium,
    [SITE, ANN],
    [
      `--unsafely-treat-insecure-origin-as-secure=http://${SITE}:${server.port}`,
      `--ip-address-space-overrides=${spaces}`,
      '--enable-features=LocalNetworkAccessChecks:LocalNetworkAccessChecksWarn/false,LocalNetworkAccessChecksWebSockets',
    ],
  );
});
afterAll(async () => {
  await browser?.close();
  await ann?.close();
  server?.close();
  rmSync(dir, { recursive: true, force: true });
});

const inBrowser = (): void => {
  test.each([
    ['Chrome', ''],
    ['Firefox', AS_FIREFOX],
  ])('a public page seeks no absent friend in the local network, by the permission of %s', async (name, script) => {
    ann = await startAnn();
    const tab = await browser.open(`http://${SITE}:${server.port}/`);
    expect(
      await tab.run(() => navigator.permissions.query({ name: 'local-network-access' }).then(({ state }) => state)),
    ).toBe('prompt');
    await tab.load(script);
    await tab.run((own) => page.start({ dir: own }), name);
    const link = await ann.pals.invite();
    await tab.run((invite) => page.redeem(invite), link);
    expect(await tab.run(() => [...dialled])).toEqual([ANN]);
    await ann.close();
    await tab.run(() => page.lost());
    expect(await tab.run(() => [...dialled])).toEqual([ANN]);
    await tab.close();
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
