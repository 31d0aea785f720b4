/** examples/lend, opened on the offers and settings that its page of 0.7 has saved. */
import { afterAll, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import * as z from 'zod';
import { systemClock } from '../../src/base/clock.ts';
import { createNode, defineMarks, withGossip, wsTransport, type NodeOptions } from '../../src/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { findChromium, openBrowser, type Tab } from '../browser/chromium.ts';
import { enter, find, press, ROOT, serveFiles, withFonts } from '../browser/shared-page.ts';
import { SetClock } from '../support/clock.ts';
import { next } from '../support/nodes.ts';
import { thaw } from './pages-site.ts';

declare const document: { querySelectorAll(selector: string): Iterable<{ readonly textContent: string }> };

const chromium = await findChromium();
const clock = new SetClock(systemClock);
const opened: { close(): unknown }[] = [];
afterAll(async () => {
  for (const one of opened.reverse()) await one.close();
});

async function start(options: NodeOptions) {
  const node = await createNode({
    store: new MemoryLevel(),
    identity: createIdentity(),
    clock,
    direct: false,
    ...options,
  });
  opened.push(node);
  return node;
}

/** Opens today's page on the fixture, with a new relay and without the service worker. */
async function openPage() {
  const files = new Map<string, string | Uint8Array>([['/', '']]);
  const [browser, host] = [await openBrowser(withFonts(chromium!)), await serveFiles(files)];
  opened.push(browser, host);
  const tab = await browser.open(host.url, 'Ann');
  const { expected, offMs, prelude } = await thaw<readonly string[]>(tab, '0.7', 'page-lend');
  clock.jump(offMs);
  const { addresses } = await start({
    listen: 'ws://127.0.0.1:0',
    transports: [wsTransport({ origins: ['*'] })],
    relay: 'anybody',
    storeForFriends: false,
    storeForAnybody: { maxBytes: 2 ** 26 },
  });
  const relay = new URL(addresses[0]!).origin;
  const { buildSite } = (await import(`${ROOT}examples/lend/build.mjs`)) as {
    buildSite: (relay: string, options: object) => Promise<Map<string, Uint8Array>>;
  };
  const site = await buildSite(relay, {
    alias: { hearsay: `${ROOT}src/index.ts`, 'hearsay/react': `${ROOT}src/integrations/react.ts` },
    tsconfig: `${ROOT}config/tsconfig.browser.json`,
    banner: { js: prelude },
    splitting: false,
  });
  for (const [name, content] of site) files.set(`/${name.replace('index.html', '')}`, content);
  files.set('/service-worker.js', '');
  await tab.reload();
  return { tab, relay, expected };
}

/** @returns a function that waits until offers have come with these hops, and expects no other offer or further hop */
async function friendOf(tab: Tab, name: string, relay: string) {
  const node = await start({ name, keepers: [relay], outbox: true, listen: false });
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
  return async (wanted: Record<string, number>) => {
    const hasAll = (): boolean => Object.entries(wanted).every(([what, hops]) => (got[what] ?? 0) >= hops);
    if (!hasAll()) await next(app.received$, hasAll);
    expect(got).toEqual(wanted);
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
  test('keeps the setting until the user lifts it, and no earlier offer goes further, edited or not', async () => {
    const { tab: ann, relay, expected } = await openPage();
    await press(ann, 'Lend', 'nav');
    await find(ann, '.card b');
    expect(await texts(ann, '.card b')).toEqual(expected.toReversed());
    const bobHas = await friendOf(ann, 'Bob', relay);
    await press(ann, 'Bob');
    await choose(ann, 'Family');
    await ann.press('Escape');
    await bobHas({ Tent: 1, Drill: 1, Keys: 1, Car: 1 });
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
    await ann.reload();
    await press(ann, 'Lend', 'nav');
    await find(ann, '.card b');
    expect((await texts(ann, '.card b, .audience')).join()).toBe(
      'Ladder,One step further,Drill,Friends of friends,Car,Only Family,Keys,My friends,Tent,Friends of friends',
    );

    const catHas = await friendOf(ann, 'Cat', relay);
    await offer(ann, 'Last');
    const open = { Tent: 2, Drill: 2, Keys: 1, Ladder: 3, Last: 2 };
    await catHas(open);
    // Nobody has edited the drill, so Bob's handlers do not get it again.
    await bobHas({ ...open, Drill: 1, Car: 1 });
  });
});
