/** A browser prints each failed WebSocket, so a page must not go on dialling a friend who is offline. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode, type HearsayNode } from '../../src/index.ts';
import { pause, until } from '../support/until.ts';
import { findChromium, openBrowser } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

const PAGE = `
  import { createNode } from 'hearsay';
  globalThis.start = async (relay) => {
    globalThis.node = await createNode({ dir: 'ann', bootstrap: [relay], direct: false });
  };`;
declare const start: (relay: string) => Promise<void>;
declare const node: HearsayNode;

const chromium = await findChromium();
const fresh = () => ({ store: new MemoryLevel(), identity: createIdentity(), direct: false });

(chromium === undefined ? test.skip : test)('four redials of an absent friend print one failure at most', async () => {
  await using relay = await createNode({ ...fresh(), listen: 'ws://127.0.0.1:0', relay: 'anybody' });
  await using bob = await createNode({ ...fresh(), listen: false, bootstrap: relay.addresses });
  const [browser, server] = [await openBrowser(chromium!), await serve({ '/page.js': await bundle(PAGE) })];
  try {
    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    await tab.run((url) => start(url), relay.addresses[0]!);
    await tab.run(async (link) => void (await node.pals.redeem(link)), await bob.pals.invite());
    await bob.close();
    await until(() => tab.run(() => node.metrics().failedDials >= 4), pause);
    expect(tab.complaints.filter((line) => line.includes('WebSocket')).slice(1)).toEqual([]);
  } finally {
    server.close();
    await browser.close();
  }
});
