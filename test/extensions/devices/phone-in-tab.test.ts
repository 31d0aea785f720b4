/** A tab becomes a device of somebody with a laptop, and goes on when the laptop is lost. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import {
  createNode as createInNode,
  wsTransport,
  type createNode as create,
  type Group,
  type HearsayNode,
} from '../../../src/index.ts';
import { findChromium, openBrowser, type Browser } from '../../browser/chromium.ts';
import { bundle, serve, type WebServer } from '../../browser/web-server.ts';
import { history } from '../groups/support/friends.ts';

// In the page.
declare const createNode: typeof create;
declare global {
  var node: HearsayNode;
  var shown: string;
}

const chromium = await findChromium();
const dir = mkdtempSync(join(tmpdir(), 'hearsay-phone-'));
const nodes: HearsayNode[] = [];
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
  await Promise.all(nodes.map((node) => node.close()));
  await browser?.close();
  server?.close();
  rmSync(dir, { recursive: true, force: true });
});

async function start(name: string): Promise<HearsayNode> {
  const transports = [wsTransport({ origins: ['*'] })];
  const node = await createInNode({ dir: join(dir, name), name, listen: 'ws://127.0.0.1:0', transports });
  nodes.push(node);
  return node;
}

const inBrowser = (): void => {
  test('a tab gets everything by a link, is the same person, and removes the laptop when it is lost', async () => {
    const [laptop, bobNode] = [await start('Ann'), await start('Bob')];
    const trip = await laptop.group<string>('trip');
    const bob = await bobNode.accept<string>(await trip.invite());
    await trip.send('I have the tickets');
    const asked: { name: string; code: string }[] = [];
    const link = await laptop.me.link({ confirm: (newcomer) => asked.push(newcomer) > 0 });

    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    const found = await tab.run(async (given) => {
      globalThis.node = await createNode({ dir: 'phone', link: given, showCode: (code) => (globalThis.shown = code) });
      const group = await node.group<string>('trip');
      await group.send('from the phone');
      return {
        name: node.name,
        shown,
        lines: group.history.map(({ data }) => data),
        friends: node.pals.people().length,
      };
    }, link);
    expect(asked).toEqual([{ name: expect.stringMatching(/Chrom/), code: found.shown }]);
    const lines = ['I have the tickets', 'from the phone'];
    expect(found).toEqual({ name: 'Ann', shown: found.shown, lines, friends: 0 });
    expect(await history(bob, ({ length }) => length === 2)).toEqual(lines.map((line) => `Ann: ${line}`));

    await tab.run((lost) => node.me.remove(lost), laptop.id);
    const hasOne = (people: Group['people']): boolean => people.some(({ me, devices }) => !me && devices.length === 1);
    await firstValueFrom(bob.people$.pipe(filter(hasOne)));
    await bob.send('just us');
    await tab.run(async () => {
      const group = await node.group('trip');
      await new Promise<void>((resolve) => group.history$.subscribe(({ length }) => length === 3 && resolve()));
    });
    expect(trip.history).toHaveLength(2);
    await tab.close();
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
