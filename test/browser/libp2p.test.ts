import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { libp2pTransport } from '../../src/integrations/libp2p/index.ts';
import { startLibp2p } from '../integrations/libp2p/libp2p-nodes.ts';
import { TestNetwork } from '../support/nodes.ts';
import { findChromium, openBrowser, type Browser } from './chromium.ts';
import type { join as joinInPage } from './libp2p-page.ts';
import { bundle, serve, type WebServer } from './web-server.ts';

// In the page.
declare const join: typeof joinInPage;

const chromium = await findChromium();
let browser: Browser;
let server: WebServer;

beforeAll(async () => {
  if (chromium === undefined) return;
  browser = await openBrowser(chromium);
  server = await serve({
    '/page.js': await bundle("import { join } from './test/browser/libp2p-page.ts'; globalThis.join = join;"),
  });
});
afterAll(async () => {
  await browser?.close();
  server?.close();
});

const inBrowser = (): void => {
  test('a tab joins a group over its own libp2p node', async () => {
    const libp2p = await startLibp2p(['/ip4/127.0.0.1/tcp/0/ws']);
    const ann = await new TestNetwork().node('ann', {
      transports: [libp2pTransport(libp2p)],
      listen: `libp2p://${String(libp2p.peerId)}`,
    });
    const group = await ann.group('trip');
    await group.send('I have the tickets');
    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    expect(await tab.run((link) => join(link), await group.invite())).toBe('I have the tickets');
  });
};

if (chromium !== undefined) describe('over libp2p', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
