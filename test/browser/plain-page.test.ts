/** examples/plain-page, with the classic script as the package ships it, under a strict Content-Security-Policy. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { newDir } from '../tools/cli/processes.ts';
import { findChromium, type Tab } from './chromium.ts';
import { agreed, enter, expectUsable, find, invite, openSite, press, ROOT, type Site } from './shared-page.ts';

declare const document: {
  readonly referrer: string;
  querySelectorAll(selector: string): Iterable<{ readonly textContent: string }>;
};
declare const localStorage: { getItem(key: string): string; setItem(key: string, text: string): void; clear(): void };
declare const location: { readonly hash: string };
declare const page: SharedPage;

const chromium = await findChromium();
let site: Site;

/** Serves the example with its scripts and its style in files of their own, as a strict policy needs them. */
function serve(folder: string, change = (html: string): string => html): string {
  const example = readFileSync(`${ROOT}examples/plain-page/index.html`, 'utf8');
  const html = change(
    example.replace('ws://127.0.0.1:7700', site.relay.url).replace('hearsay.share', 'window.page = $&'),
  );
  const outside = (_: string, tag: string, text: string, at: number): string => {
    const path = `/${folder}/${at}.${tag === 'style' ? 'css' : 'js'}`;
    site.files.set(path, text);
    return tag === 'style'
      ? `<link rel="stylesheet" href="${path}"><link rel="stylesheet" href="/font.css">`
      : `<script src="${path}"></script>`;
  };
  const whole = html.replace(/<(script|style)>(.*?)<\/\1>/gs, outside).replace('"hearsay.js"', '"/hearsay.js"');
  site.files.set(`/${folder}/`, whole.replace('data:,', '/favicon.ico'));
  return `${site.url}${folder}/`;
}

const add = (tab: Tab, text: string): Promise<void> => enter(tab, '[aria-label="New item"]', text);
const item = (tab: Tab, text: string): Promise<unknown> => find(tab, 'main li span', text);
const items = (tab: Tab): Promise<string[]> =>
  tab.run(() => Array.from(document.querySelectorAll('li span'), ({ textContent }) => textContent).sort());
const settled = (tab: Tab, status: string): Promise<unknown> =>
  find(tab, 'div:not(:has(dialog[open])) > .bar .summary', status);

(chromium === undefined ? describe.skip : describe)('a page without a build', () => {
  beforeAll(async () => {
    const dir = newDir();
    await promisify(execFile)(process.execPath, ['scripts/build/classic-script.js', dir], { cwd: ROOT });
    site = await openSite(
      chromium!,
      (relay) => `default-src 'self'; connect-src ${relay}; require-trusted-types-for 'script'`,
    );
    for (const name of ['hearsay.js', 'hearsay-node.js', 'hearsay-keeper.js'])
      site.files.set(`/${name}`, readFileSync(`${dir}/${name}`));
  });
  afterAll(() => site.close());

  test('only about 11 KB block the page', () => {
    expect(gzipSync(site.files.get('/hearsay.js')!).length).toBeLessThan(11_600);
  });

  test('a newcomer adds earlier items after a question, names stay text, and a wipe can be brought back', async () => {
    const url = serve('example');
    const [ann, bob] = [await site.browser.open(url, 'Ann'), await site.browser.open(url, 'Bob')];
    for (const text of ['milk', 'eggs', 'tea', 'rice']) await add(ann, text);
    await add(bob, '<b>bread</b>');
    const link = await invite(ann, '<i>Bob</i>', 'Ann');
    await ann.press('Escape');
    await bob.load(`location.href = ${JSON.stringify(link)}`);
    await agreed(bob);
    await find(bob, 'dialog h2', 'Join, and share');
    expect(await bob.run(() => location.hash)).toBe('');
    await press(bob, 'Join, and add my things');
    await Promise.all([
      item(ann, '<b>bread</b>'),
      item(bob, 'rice'),
      settled(ann, 'Online: <i>Bob</i>'),
      settled(bob, 'Online'),
    ]);
    expect([...ann.complaints, ...bob.complaints]).toEqual([]);

    await bob.run(() => localStorage.setItem('shopping', '[]'));
    await find(ann, '.note', '<i>Bob</i> removed 5 things.');
    await expectUsable(ann, 'plain-removal');
    await press(ann, 'Bring back');
    await item(ann, 'milk');
    expect(await items(ann)).toEqual(['<b>bread</b>', 'eggs', 'milk', 'rice', 'tea']);
    await Promise.all([ann.close(), bob.close()]);
  });

  test('a link is in no timing entry', async () => {
    const url = serve('timing');
    const ann = await site.browser.open(url, 'Ann');
    await add(ann, 'milk');
    const link = await ann.run(() => page.invite('Bob'));
    const bob = await agreed(await site.browser.open(link, 'Bob'));
    await item(bob, 'milk');
    // The getter of the prototype has the address of the load, whatever the entry itself says.
    const places = await bob.run(() => {
      const names = performance
        .getEntries()
        .map((entry) => Reflect.get(Object.getPrototypeOf(entry) as object, 'name', entry) as string);
      return JSON.stringify([location, document.referrer, names]);
    });
    expect(places).not.toContain(link.slice(-40));
    await Promise.all([ann.close(), bob.close()]);
  });

  test('an old copy that is written back is counted for the author, who brings back only the lost item', async () => {
    const ann = await site.browser.open(serve('old-copy'), 'Ann');
    await add(ann, 'paint');
    const copy = await ann.run(() => localStorage.getItem('shopping'));
    const bob = await agreed(await site.browser.open(await ann.run(() => page.invite('Bob')), 'Bob'));
    await settled(bob, 'Online');
    await add(bob, '<b>tap</b>');
    await item(ann, '<b>tap</b>');
    await ann.run((text) => {
      const sweep = { id: crypto.randomUUID(), text: 'sweep' };
      localStorage.setItem('shopping', JSON.stringify([...(JSON.parse(text) as object[]), sweep]));
    }, copy);
    await find(bob, '.detail', '1 of your things was changed or removed: <b>tap</b>');
    await bob.reload();
    await find(bob, '.detail', '1 of your things');
    await expectUsable(bob, 'gone-status');
    await press(bob, '', '.pill');
    await press(bob, 'Changes');
    await find(bob, '.check', 'Only what others did', 'click');
    await find(bob, '.changes li:only-child .gone', 'Removed <b>tap</b>');
    await expectUsable(bob, 'gone-changes');
    await press(bob, 'Bring back', '.gone');
    await find(bob, '.outcome', 'Brought back');
    await bob.press('Escape');
    await item(bob, '<b>tap</b>');
    expect(await items(bob)).toEqual(['<b>tap</b>', 'paint', 'sweep']);
    expect((await find(bob, '.summary')).text).not.toContain('your things');
    await Promise.all([ann.close(), bob.close()]);
  });

  test('a user who clears the storage reads that nothing was deleted, also after a reload', async () => {
    const tab = await site.browser.open(serve('clear'), 'Cat');
    await add(tab, 'milk');
    await tab.run(() => localStorage.clear());
    await tab.reload();
    await find(tab, '.note p', 'Nothing was deleted');
    await expectUsable(tab, 'not-cleared');
    await tab.close();
  });

  test('signing out erases the keys of a page that nobody has touched', async () => {
    const tab = await site.browser.open(serve('sign-out'), 'Cat');
    await tab.run(() => (localStorage.setItem('shopping', '[{"id":"a","text":"milk"}]'), page.app.saved()));
    await tab.reload();
    await item(tab, 'milk');
    await tab.load('void page.signOut({ force: true })');
    await find(tab, 'main:not(:has(li))');
    expect(await tab.run(() => JSON.stringify(localStorage))).not.toContain('milk');
    await tab.close();
  });

  test('without `refresh`, starter items are dropped, and a page that is behind deletes nothing', async () => {
    const starter =
      "if (!localStorage.getItem('shopping')) localStorage.setItem('shopping', JSON.stringify([{ id: crypto.randomUUID(), text: 'starter' }]));";
    const url = serve('starter', (html) =>
      html.replace('refresh: () => load(),', '').replace('let items;', `$& ${starter}`),
    );
    const ann = await site.browser.open(url, 'Ann');
    await add(ann, 'milk');
    const bob = await agreed(await site.browser.open(await ann.run(() => page.invite('Bob')), 'Bob'));
    await item(bob, 'milk');
    await settled(bob, 'Online');
    expect(await items(bob)).toEqual(['milk', 'starter']);

    await add(bob, 'bread');
    await find(ann, 'button', 'Show changes');
    await add(ann, 'eggs');
    await expectUsable(ann, 'plain-behind');
    await press(ann, 'Show changes');
    await item(ann, 'bread');
    expect(await items(ann)).toEqual(['bread', 'eggs', 'milk', 'starter']);
    await Promise.all([ann.close(), bob.close()]);
  });

  test('private items stay out of a joined list, and a `refresh` that throws deletes nothing', async () => {
    const url = serve('apart', (html) => html.replace('() => load()', '() => nothing()'));
    const [ann, bob] = [await site.browser.open(url, 'Ann'), await site.browser.open(url, 'Bob')];
    await Promise.all([add(ann, 'milk'), add(bob, 'secret')]);
    await bob.load(`location.href = ${JSON.stringify(await ann.run(() => page.invite('Bob')))}`);
    await agreed(bob);
    await press(bob, 'Join, and keep mine private');
    await item(bob, 'milk');
    await settled(bob, 'Online');
    await add(bob, 'bread');
    await item(ann, 'bread');
    expect(await items(ann)).toEqual(['bread', 'milk']);
    await Promise.all([ann.close(), bob.close()]);
  });

  test('a wipe at each load and a clear remove nothing, and a user’s wipe outlasts an instant reload', async () => {
    const wiping = serve('wiping', (html) => html.replace('let items;', "$& localStorage.setItem('shopping', '[]');"));
    const ann = await site.browser.open(wiping, 'Wiping');
    const removed = () =>
      ann.run(async () => (await page.app.saved(), await page.app.history()).some(({ removed }) => removed > 0));
    await add(ann, 'milk');
    await ann.run(() => page.app.saved());
    await ann.reload();
    await item(ann, 'milk');
    await add(ann, 'eggs');
    await ann.run(() => localStorage.clear());
    expect(await removed()).toBe(false);
    await ann.reload();
    await item(ann, 'eggs');
    await add(ann, 'tea');
    await ann.load("localStorage.setItem('shopping', '[]'), document.body.remove(), location.reload()");
    // The bar stands outside the body, so the old page still has it.
    await find(ann, 'main');
    await find(ann, '.bar .summary');
    expect([await removed(), await items(ann)]).toEqual([true, []]);
    await ann.close();
  });

  test('a page with storeForAnybody starts, with the third file', async () => {
    const asKeeper = (html: string): string => html.replace('node: {', '$& storeForAnybody: { maxBytes: 1e6 },');
    const cat = await site.browser.open(serve('keeper', asKeeper), 'Keeper');
    await add(cat, 'milk');
    await cat.run(() => page.app.saved());
    const loaded = await cat.run(() => performance.getEntries().map(({ name }) => name));
    expect([loaded.some((url) => url.endsWith('/hearsay-keeper.js')), cat.complaints]).toEqual([true, []]);
    await cat.close();
  });

  test('edits survive if the rest of the script does not load, and it is tried again', async () => {
    const ann = await site.browser.open(serve('example'), 'Ann');
    await add(ann, 'milk');
    await ann.run(() => page.app.saved());
    const rest = site.files.get('/hearsay-node.js')!;
    site.files.delete('/hearsay-node.js');
    for (const text of ['eggs', 'tea']) {
      await ann.reload();
      await add(ann, text);
    }
    site.files.set('/hearsay-node.js', rest);
    await ann.run(() => page.app.saved());
    await ann.reload();
    await settled(ann, 'Only on this device');
    expect(await items(ann)).toEqual(['eggs', 'milk', 'tea']);
    await ann.close();
  });
});
