/** examples/board, as a family uses it through a relay. `PICTURE=1` rewrites docs/pictures/board.webp. */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { end } from '../tools/cli/processes.ts';
import { findChromium, type Tab } from './chromium.ts';
import {
  bundlePage,
  enter,
  expectUsable,
  find,
  focused,
  invite,
  openSite,
  PHONE,
  press,
  ROOT,
  type Site,
} from './shared-page.ts';

const BOARD = `${ROOT}examples/board/`;

declare const document: {
  querySelectorAll(selector: string): Iterable<{ readonly value: string }>;
  readonly activeElement: { value: string; readonly form: { requestSubmit(): void }; blur(): void };
};
declare const navigator: { readonly serviceWorker: { readonly ready: Promise<unknown> } };

const chromium = await findChromium();
let site: Site;

async function add(tab: Tab, column: string, ...titles: string[]): Promise<void> {
  for (const title of titles) {
    await enter(tab, `[aria-label="Add a card to ${column}"]`, title);
    await card(tab, column, title);
  }
}

const card = (tab: Tab, column: string, title: string): Promise<unknown> =>
  find(tab, `[aria-label="${column}"] .title textarea`, title);
const titles = (tab: Tab): Promise<string[]> =>
  tab.run(() => Array.from(document.querySelectorAll('.title textarea'), ({ value }) => value).sort());
const allSent = (tab: Tab): Promise<unknown> => find(tab, '.summary:has(.detail:empty)');

/** A person whose link has brought them in. */
async function join(link: string, name: string, title: string): Promise<Tab> {
  const tab = await site.browser.open(link, name);
  await press(tab, 'Join', '.prompt');
  await find(tab, '.title textarea', title);
  await find(tab, 'div:not(:has(dialog[open])) > .bar');
  return tab;
}

async function draw(laptop: Tab, phone: Tab): Promise<void> {
  await find(laptop, '.note .close', '', 'click');
  let html = '<body style="margin: 0; padding: 16px; display: flex; gap: 16px; background: #cfd2e0">';
  await press(phone, '', '.pill');
  await press(phone, 'Changes');
  await find(phone, '.list li:nth-child(7)');
  for (const [tab, width] of [
    [laptop, 900],
    [phone, 390],
  ] as const) {
    await tab.emulate({ width, height: 480, scale: 2, isDark: tab === phone, isPhone: tab === phone });
    await tab.run(() => document.activeElement.blur());
    const data = Buffer.from(await tab.picture('png')).toString('base64');
    html += `<img width="${width}" style="border-radius: 12px" src="data:image/png;base64,${data}">`;
  }
  await phone.press('Escape');
  const sheet = await site.browser.open(`data:text/html,${encodeURIComponent(html)}`);
  await sheet.emulate({ width: 1338, height: 512, scale: 1.25 });
  writeFileSync(`${ROOT}docs/pictures/board.webp`, await sheet.picture('webp'));
}

(chromium === undefined ? describe.skip : describe)('the board', () => {
  beforeAll(async () => {
    site = await openSite(chromium!);
    const define = { 'import.meta.env': JSON.stringify({ VITE_RELAY: site.relay.url, PROD: true }) };
    const { files } = site;
    for (const file of await bundlePage({ entryPoints: [`${BOARD}src/main.tsx`], define })) files.set(...file);
    for (const name of ['icon.svg', 'icon.png', 'manifest.json'])
      files.set(`/${name}`, readFileSync(`${BOARD}public/${name}`));
    const styles = '<link rel="stylesheet" href="/page.css"><link rel="stylesheet" href="/font.css"></head>';
    files.set(
      '/',
      readFileSync(`${BOARD}index.html`, 'utf8').replace('/src/main.tsx', '/page.js').replace('</head>', styles),
    );
    const constants = `const FILES = ${JSON.stringify([...files.keys()])}, VERSION = '1';`;
    files.set('/service-worker.js', constants + readFileSync(`${BOARD}service-worker.js`, 'utf8'));
  });
  afterAll(() => site.close());

  test('the field is empty as soon as a card is added, and a card moves by a drag, a tap and a key', async () => {
    const ann = await site.browser.open(site.url, 'Ann');
    await ann.emulate(PHONE);
    await find(ann, '[aria-label="Add a card to To do"]', '', 'focus');
    await ann.write('Book the ferry');
    expect(await ann.run(() => (document.activeElement.form.requestSubmit(), document.activeElement.value))).toBe('');
    await find(ann, '.summary', 'Only on this device');

    await ann.touch(await find(ann, '.grip'));
    await card(ann, 'Doing', 'Book the ferry');
    await ann.press('Enter');
    await card(ann, 'Done', 'Book the ferry');
    expect(await focused(ann)).toBe('Move Book the ferry to To do');
    // The drag comes last: it ends as a fling, and Chromium takes the next tap for stopping that.
    const [grip, lane] = [await find(ann, '.grip'), await find(ann, 'h2', 'Doing')];
    await ann.touch(grip, { x: grip.x, y: grip.y - 40 }, lane);
    await card(ann, 'Doing', 'Book the ferry');
    expect(ann.complaints).toEqual([]);
    await ann.close();
  });

  test('two people type into one note, undo their own steps, and one brings back what the other removed', async () => {
    const ann = await site.browser.open(site.url, 'Ann');
    await add(ann, 'To do', 'Book the ferry', 'Pack the tent', 'Buy a map');
    const link = await invite(ann, 'Bob', 'Ann');
    await find(ann, '.qr[width]');
    await expectUsable(ann, 'board-link');
    await ann.press('Escape');
    const bob = await join(link, 'Bob', 'Buy a map');
    await Promise.all([find(ann, '.summary', 'Online: Bob'), find(bob, '.summary', 'Online: Ann')]);

    await find(ann, '.note textarea', '', 'focus');
    await ann.write('Friday, 9:40.');
    await find(bob, '.note textarea', 'Friday, 9:40.', 'focus');
    await bob.run(() =>
      (document.activeElement as unknown as { setSelectionRange(a: number, b: number): void }).setSelectionRange(0, 0),
    );
    await Promise.all([ann.write(' Two bikes.'), bob.write('Next ')]);
    for (const tab of [ann, bob]) await find(tab, '.note textarea', 'Next Friday, 9:40. Two bikes.');
    await press(bob, 'Undo');
    await find(ann, '.note textarea', 'Friday, 9:40. Two bikes.');

    await add(bob, 'Done', 'Pick the dates', 'Borrow a stove');
    await add(bob, 'Doing', 'Plan the route');
    await card(ann, 'Doing', 'Plan the route');
    await find(ann, '[aria-label="Remove Buy a map"]', '', 'click');
    await find(bob, '[aria-label="To do"] small', '2');
    await Promise.all([allSent(ann), allSent(bob)]);
    await expectUsable(bob, 'board');
    if (process.env['PICTURE']) await draw(ann, bob);
    await press(bob, 'Online: Ann');
    await press(bob, 'Changes');
    expect((await find(bob, '.changes li')).text).toMatch(/^Ann removed Buy a map/);
    await expectUsable(bob, 'board-changes');
    await press(bob, 'Take back');
    await card(ann, 'To do', 'Buy a map');

    await press(ann, 'Online: Bob');
    await expectUsable(ann, 'board-people');
    for (const label of ['Bob', 'Remove', 'Remove Bob']) await press(ann, label, '.panel');
    await bob.press('Escape');
    await find(bob, '.summary', 'You were removed');
    await expectUsable(bob, 'board-removed');
    expect([...ann.complaints, ...bob.complaints]).toEqual([]);
    await Promise.all([ann.close(), bob.close()]);
  });

  test('typing survives a move, a row is taken back whole, and refused text waits until it is dismissed', async () => {
    const ann = await site.browser.open(site.url, 'Ann');
    await find(ann, 'header p', 'Were you invited?');
    await add(ann, 'To do', 'Milk');
    const link = await invite(ann, 'Bob', 'Ann');
    await ann.press('Escape');
    const bob = await join(link, 'Bob', 'Milk');
    await find(bob, '.grip', '', 'click');
    await card(ann, 'Doing', 'Milk');
    await find(bob, '.note textarea', '', 'focus');
    await bob.write('two');
    await find(ann, '.note textarea', 'two');
    await find(ann, '.grip', '', 'click');
    await card(bob, 'Done', 'Milk');
    await bob.write(' litres');
    await find(ann, '.note textarea', 'two litres');

    await press(ann, '', '.pill');
    await press(ann, 'Changes');
    await find(ann, '.changes li:first-child', 'Bob edited Milk');
    await press(ann, 'Take back');
    await find(ann, '.outcome', 'Taken back, except for what was changed since');
    await find(bob, '.note[data-text=""]');
    await press(ann, 'Take back', '.changes li:last-child');
    await find(ann, '.outcome', 'That was changed since');

    await press(ann, 'People');
    for (const label of ['Bob', 'Remove', 'Remove Bob']) await press(ann, label, '.panel');
    await find(bob, '.summary', 'You were removed');
    await enter(bob, '[aria-label="Add a card to Done"]', 'The door code is <b>9981</b>, and the key is in the shed');
    await find(bob, '.words blockquote', 'The door code is <b>9981</b>');
    await bob.reload();
    await find(bob, '.summary', 'You were removed');
    await press(bob, 'Copy', '.words');
    await find(bob, '.words .outcome', 'Cop');
    await expectUsable(bob, 'board-lost-words', 320);
    await press(bob, '×', '.note:has(.words)');
    await bob.reload();
    await find(bob, '.bar:has(.note):not(:has(.words))');
    await find(ann, 'dialog *', 'Bob was removed');
    await press(ann, 'Changes');
    await find(ann, '.changes li', 'Bob edited Milk');
    await expectUsable(ann, 'board-former-member', 320);
    await Promise.all([ann.close(), bob.close()]);
  });

  test('a link asks before it shares private cards, and a second board stays apart from the first', async () => {
    const [eve, ann] = [await site.browser.open(site.url, 'Eve'), await site.browser.open(site.url, 'Ann')];
    await add(eve, 'To do', 'Bait');
    await add(ann, 'To do', 'See the doctor');
    const link = await invite(eve, 'Ann', 'Eve');
    await ann.load(`location.href = ${JSON.stringify(link)}`);
    await find(ann, 'dialog h2', 'Join as Ann?');
    await press(ann, 'Join', '.prompt');
    await find(ann, 'dialog h2', 'Join, and share what you have here?');
    await expectUsable(ann, 'board-question');
    await press(ann, 'Join, and keep mine private');
    await card(ann, 'To do', 'Bait');
    await find(ann, 'div:not(:has(dialog[open])) > .bar');
    await add(ann, 'Done', 'Hello');
    await card(eve, 'Done', 'Hello');
    expect([await titles(ann), await titles(eve)]).toEqual([
      ['Bait', 'Hello'],
      ['Bait', 'Hello'],
    ]);

    await press(ann, '', '.pill');
    await find(ann, '[aria-label="Switch: Only yours"]', '', 'click');
    await card(ann, 'To do', 'See the doctor');
    await find(ann, '.summary', 'Only on this device');
    expect(await titles(ann)).toEqual(['See the doctor']);
    await Promise.all([ann.close(), eve.close()]);
  });

  test('an outdated board offers an update, which loads past its service worker in all tabs', async () => {
    // Another origin, since the default profile keeps its service worker.
    const url = site.url.replace('127.0.0.1', 'localhost');
    const ann = await site.browser.open(url);
    await add(ann, 'To do', 'Old card');
    const link = await invite(ann, 'Bob', 'Ann');
    await ann.run(async () => void (await navigator.serviceWorker.ready));
    await ann.reload();
    const first = new Map(site.files);
    const change = (path: string, from: string, to: string): unknown =>
      site.files.set(path, String(site.files.get(path)).replace(from, to));
    change('/page.js', 'name: "board",', '$& migrations: [{ up: (data) => data, schemas: {} }],');
    change('/service-worker.js', "VERSION = '1'", "VERSION = '2'");
    const bob = await join(link, 'Bob', 'Old card');
    await add(bob, 'To do', 'New card');
    await find(ann, '.bar .note p', 'Somebody uses a newer version');
    await expectUsable(ann, 'board-outdated', 320);

    const second = await site.browser.open(url);
    await find(second, '.bar .note p', 'Somebody uses a newer version');
    expect(await titles(second)).toEqual(['Old card']);
    await press(second, 'Update');
    for (const tab of [second, ann]) await card(tab, 'To do', 'New card');
    await find(second, '.notes > .note:only-child', 'Save your own link');
    for (const file of first) site.files.set(...file);
    await Promise.all([ann, second, bob].map((tab) => tab.close()));
  });

  test('it starts without its host, and says what only this device has', async () => {
    // The default profile outlives its tabs.
    const ann = await site.browser.open(site.url);
    await add(ann, 'To do', 'Fix the bike');
    await invite(ann, 'Bob', 'Ann');
    await ann.run(async () => void (await navigator.serviceWorker.ready));
    await ann.close();
    site.files.clear();
    await end(site.relay);
    const back = await site.browser.open(site.url);
    await card(back, 'To do', 'Fix the bike');
    await find(back, '.summary', 'No connection');
    await back.setOffline(true);
    await add(back, 'To do', 'Alone');
    await find(back, '.summary', 'You are offline');
    // The relay may have ended before it confirmed the first card.
    expect((await find(back, '.detail:not(:empty)')).text).toMatch(/^(1 change|2 changes) only on this device$/);
    await expectUsable(back, 'board-offline');
  });
});
