/** Runs the examples that have a web page as people do: in a terminal and in a browser. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { spawnModule, type Running } from '../support/child.ts';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';

// In the pages.
interface Element {
  readonly textContent: string;
  readonly naturalWidth: number;
  value: string;
  click(): void;
  requestSubmit(): void;
  decode(): Promise<void>;
}
declare const document: {
  readonly body: Element;
  querySelector(name: string): Element;
  querySelectorAll(name: string): readonly Element[];
};

const chromium = await findChromium();
let browser: Browser;
const dir = mkdtempSync(join(tmpdir(), 'hearsay-pages-'));

beforeAll(async () => {
  if (chromium !== undefined) browser = await openBrowser(chromium);
});
afterAll(async () => {
  await browser?.close();
  rmSync(dir, { recursive: true, force: true });
});

const example = (...args: string[]): Running => spawnModule('scripts/example.js', args, dir);
const linkIn = async (one: Running, start: string): Promise<string> =>
  (await one.line((line) => line.startsWith(start))).slice(start.length);
/** Resolves when the texts of these elements are so, in any order. */
const shows = (tab: Tab, elements: string, ...texts: string[]): Promise<string[]> =>
  tab.run(
    async (name, wanted) => {
      for (;;) {
        const found = [...document.querySelectorAll(name)].map(({ textContent }) => textContent);
        if ([...found].sort().join('\n') === wanted) return found;
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    },
    elements,
    texts.sort().join('\n'),
  );
const type = (tab: Tab, form: string, text: string): Promise<void> =>
  tab.run(
    async (name, line) => {
      while (document.querySelector(name) === null) await new Promise((resolve) => setTimeout(resolve, 20));
      document.querySelector(`${name} input`).value = line;
      document.querySelector(name).requestSubmit();
    },
    form,
    text,
  );
const end = async (one: Running): Promise<void> => {
  one.hangUp();
  expect([await one.ended, one.errors]).toEqual([{ code: 0, signal: null }, '']);
};

const inBrowser = (): void => {
  test('shopping-list: a used link says so, and a second tab waits for the first', async () => {
    const home = example('shopping-list', 'Shop', '0');
    const link = await linkIn(home, 'For one friend: ');
    const first = await browser.open(link);
    await type(first, '#say', 'I did not say my name');
    await shows(first, '#chat p', 'Somebody: I did not say my name');
    await shows(await browser.open(link, 'Eve'), 'body', 'This invite is used up. Ask for a new one.');
    const second = await browser.open(new URL(link).origin);
    await shows(second, 'body', 'This page is open in another tab. Go on there, or close that tab.');
    await first.close();
    await shows(second, '#chat p', 'Somebody: I did not say my name');
    await second.close();
    await end(home);
  });

  test('shopping-list: three friends change it offline, and all have the same list in the end', async () => {
    const before = example('shopping-list', 'Home', '0');
    const tabs: Tab[] = [];
    let link = '';
    for (const person of ['Ann', 'Bob', 'Cat']) {
      link = await linkIn(before, 'For one friend: ');
      tabs.push(await browser.open(link, person));
    }
    const [ann, bob, cat] = tabs as [Tab, Tab, Tab];
    await type(ann, '#add', 'milk');
    for (const tab of [ann, bob, cat]) await shows(tab, '#list button', 'milk');

    await before.kill();
    await type(ann, '#add', 'eggs');
    await type(bob, '#add', 'bread');
    await cat.run(() => document.querySelector('#list button').click());
    await type(cat, '#say', 'I have the milk');
    for (const [tab, ...texts] of [[ann, 'milk', 'eggs'], [bob, 'milk', 'bread'], [cat]] as const)
      await shows(tab, '#list button', ...texts);

    const home = example('shopping-list', 'Home', new URL(link).port);
    const lists = [ann, bob, cat].map((tab) => shows(tab, '#list button', 'eggs', 'bread'));
    expect(new Set((await Promise.all(lists)).map(String)).size).toBe(1);
    for (const tab of [ann, bob]) await shows(tab, '#chat p', 'Cat: I have the milk');
    await cat.reload();
    await shows(cat, '#list button', 'eggs', 'bread');
    await end(home);
  });

  test('face: two friends see each other on their pages', async () => {
    const picture = join(dir, 'dot.png');
    writeFileSync(
      picture,
      Buffer.from(
        'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==',
        'base64',
      ),
    );
    const ann = example('face', 'Dan', picture);
    const page = await linkIn(ann, 'Your friends: ');
    const bob = example('face', 'Bob &amp; Co', picture, await ann.line());
    await ann.line((line) => line === 'Bob &amp; Co has a new face. Reload the page.');
    for (const url of [page, await linkIn(bob, 'Your friends: ')]) {
      const tab = await browser.open(url);
      await shows(tab, 'figcaption', 'Dan', 'Bob &amp; Co');
      await tab.run(
        async () => void (await Promise.all([...document.querySelectorAll('img')].map((image) => image.decode()))),
      );
    }
    for (const one of [ann, bob]) await end(one);
  });
};

if (chromium !== undefined) describe('pages of the examples', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
