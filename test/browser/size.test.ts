/** The smallest pages of scripts/size.js in Chromium: they request the chunks that the script counts, and no others. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode, defineMarks, withGossip, type HearsayNode } from '../../src/index.ts';
import { next } from '../support/nodes.ts';
import { findChromium, openBrowser, type Browser } from './chromium.ts';
import { serve } from './web-server.ts';

interface Chunk {
  readonly name: string;
  readonly text: string;
  readonly isAwaited: boolean;
}

interface Friend {
  readonly link: string;
  readonly received: Promise<{ readonly data: unknown }>;
}

const SCRIPT = fileURLToPath(new URL('../../scripts/size.js', import.meta.url));
/** Drops a page's first timer of 2 s, which plans the prefetch. A slow machine would begin it before the message. */
const NO_PREFETCH =
  '{ const real = setTimeout; globalThis.setTimeout = (run, ms) => ms === 2000 ? void (globalThis.setTimeout = real) : real(run, ms); }';

async function withNotes(node: HearsayNode): Promise<Friend> {
  const app = await node.run('notes', withGossip({}, { marks: defineMarks({ note: String }), hops: 2 }));
  return { link: await node.pals.invite(), received: next(app.received$) };
}

const FRIENDS: Readonly<Record<string, (node: HearsayNode) => Promise<Friend>>> = {
  'a page with hearsay/gossip': withNotes,
  'a page with withGossip': withNotes,
  'a page with a group': async (node) => {
    const group = await node.group('trip');
    return { link: await group.invite(), received: next(group.messages$) };
  },
};

const chromium = await findChromium();
let browser: Browser;
let pages: Readonly<Record<string, readonly Chunk[]>>;

beforeAll(async () => {
  if (chromium === undefined) return;
  browser = await openBrowser(chromium);
  const json = execFileSync(process.execPath, [SCRIPT, '--json'], { encoding: 'utf8', maxBuffer: 16 * 1024 * 1024 });
  pages = JSON.parse(json) as typeof pages;
});
afterAll(() => browser?.close());

const inBrowser = (): void => {
  test.each(Object.keys(FRIENDS))('%s requests the counted chunks until its first message arrives', async (page) => {
    const chunks = pages[page]!;
    await using node = await createNode({
      identity: createIdentity(),
      store: new MemoryLevel(),
      listen: 'ws://127.0.0.1:0',
    });
    const { link, received } = await FRIENDS[page]!(node);
    const server = await serve(
      Object.fromEntries(chunks.map(({ name, text }) => [`/${name}`, name === 'page.js' ? NO_PREFETCH + text : text])),
    );
    try {
      const tab = await browser.open(`http://127.0.0.1:${server.port}/#${link}`);
      expect((await received).data).toBe('hello');
      expect(server.requested.filter((path) => path.endsWith('.js')).sort()).toEqual(
        chunks.flatMap(({ name, isAwaited }) => (isAwaited ? `/${name}` : [])).sort(),
      );
      await tab.close();
    } finally {
      server.close();
    }
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
