/** examples/lend, opened on the offers and settings that its page of 0.7 has saved. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import * as z from 'zod';
import { createNode, defineMarks, withGossip, type HearsayNode } from '../../src/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { next } from '../support/nodes.ts';
import { SEVENTH, unpack } from '../support/version.ts';
import { findChromium, type Tab } from './chromium.ts';
import { enter, find, openSite, press, ROOT, type Site } from './shared-page.ts';

declare const document: { querySelectorAll(selector: string): Iterable<{ readonly textContent: string }> };

const chromium = await findChromium();
const nodes: HearsayNode[] = [];
let [site, folder] = [] as unknown as [Site, string];

/** Without the service worker, so that a reload gets the new page. */
async function deploy(root: string): Promise<void> {
  const { buildSite } = (await import(`${ROOT}examples/lend/build.mjs`)) as {
    buildSite: (relay: string, options: object) => Promise<Map<string, Uint8Array>>;
  };
  const files = await buildSite(site.relay.url, {
    entryPoints: { page: join(root, 'examples/lend/src/main.tsx') },
    alias: { hearsay: join(root, 'src/index.ts'), 'hearsay/react': join(root, 'src/integrations/react.ts') },
    tsconfig: join(root, 'config/tsconfig.browser.json'),
    nodePaths: [`${ROOT}node_modules`],
  });
  for (const [name, content] of files) site.files.set(`/${name.replace('index.html', '')}`, content);
  site.files.set('/service-worker.js', '');
}

/** @returns a function that waits for an offer, and gives the most hops with which each offer has come */
async function friendOf(tab: Tab, name: string) {
  const node = await createNode({
    name,
    store: new MemoryLevel(),
    identity: createIdentity(),
    keepers: [site.relay.url],
    outbox: true,
    direct: false,
  });
  nodes.push(node);
  const schema = z.looseObject({ id: z.string(), what: z.string() });
  const marks = defineMarks({ offer: { schema, signed: true, key: 'id', ttlMs: 30 * 86_400_000 } });
  const app = await node.run('lend', withGossip({}, { marks }));
  const got: Record<string, number> = {};
  app.received$.subscribe(({ data, hops }) => {
    const { what } = schema.parse(data);
    got[what] = Math.max(got[what] ?? 0, hops + 1);
  });
  await press(tab, 'Friends', 'nav');
  await press(tab, 'Invite');
  const { text } = await find(tab, 'input[readonly]');
  await node.pals.redeem(decodeURIComponent(text.slice(text.indexOf('#') + 1)), { wait: true });
  await tab.press('Escape');
  await closed(tab);
  return async (...wanted: string[]) => {
    const hasAll = (): boolean => wanted.every((what) => what in got);
    if (!hasAll()) await next(app.received$, hasAll);
    return got;
  };
}

const closed = (tab: Tab): Promise<unknown> => find(tab, 'body:not(:has(dialog))');
const texts = (tab: Tab, selector: string): Promise<string[]> =>
  tab.run((query) => Array.from(document.querySelectorAll(query), ({ textContent }) => textContent), selector);

async function choose(tab: Tab, choice: string): Promise<void> {
  await find(tab, '.choice', choice, 'click');
  await find(tab, '.choice:has(:checked)', choice);
}

async function offer(tab: Tab, what: string): Promise<void> {
  await press(tab, 'Lend', 'nav');
  await press(tab, 'Offer something');
  await enter(tab, '[name=what]', what);
  await closed(tab);
}

(chromium === undefined ? describe.skip : describe)('the page for lending, after an update from 0.7', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-lend-'));
    site = await openSite(chromium!);
    await unpack(SEVENTH, folder, 'examples/lend', 'config', 'tsconfig.json');
  });
  afterAll(async () => {
    await Promise.all(nodes.map((node) => node.close()));
    await site.close();
    rmSync(folder, { recursive: true });
  });

  test('keeps the setting until the user lifts it, and no earlier offer goes further, edited or not', async () => {
    await deploy(folder);
    const ann = await site.browser.open(site.url, 'Ann');
    await enter(ann, '.welcome input', 'Ann');
    const bob = await friendOf(ann, 'Bob');
    await press(ann, 'Bob');
    await choose(ann, 'Family');
    await ann.press('Escape');
    await offer(ann, 'Tent');
    await offer(ann, 'Drill');
    for (const [reach, what] of [
      ['My friends', 'Keys'],
      ['Only Family', 'Car'],
    ] as const) {
      await press(ann, 'Reach', 'nav');
      await choose(ann, reach);
      await offer(ann, what);
    }
    await find(ann, '.status', 'All sent');

    await deploy(ROOT);
    await ann.reload();
    await press(ann, 'Lend', 'nav');
    await press(ann, 'Offer something');
    await find(ann, '.choice:has(:checked)', 'Only Family');
    expect(await texts(ann, 'fieldset .choice')).toEqual(['Only Family']);
    await press(ann, 'Lift the limit');
    await choose(ann, 'One step further');
    await enter(ann, '[name=what]', 'Ladder');
    await closed(ann);
    for (const what of ['Tent', 'Keys', 'Car']) {
      await press(ann, what);
      await find(ann, '.choice:has(:checked)', 'As before');
      await choose(ann, 'It is taken');
      await press(ann, 'Save');
      await closed(ann);
      await find(ann, '.taken b', what);
    }
    expect((await texts(ann, '.card b, .audience')).join()).toBe(
      'Ladder,One step further,Drill,Friends of friends,Car,Only Family,Keys,My friends,Tent,Friends of friends',
    );

    const cat = await friendOf(ann, 'Cat');
    await offer(ann, 'Last');
    const open = { Tent: 2, Drill: 2, Keys: 1, Ladder: 3, Last: 2 };
    expect(await cat(...Object.keys(open))).toEqual(open);
    expect(await bob(...Object.keys(open), 'Car')).toEqual({ ...open, Car: 1 });
  });
});
