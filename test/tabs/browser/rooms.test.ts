/** The two pages of the manual, each in several profiles with a real relay. */
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from '@jest/globals';
import { transformSync } from 'esbuild';
import { findChromium, openBrowser, type Tab } from '../../browser/chromium.ts';
import { ROOT, serveFiles, withFonts } from '../../browser/shared-page.ts';
import { bundle } from '../../browser/web-server.ts';
import { parsePage } from '../../support/markdown.ts';
import { pause, until } from '../../support/until.ts';
import { startRelay } from '../../tools/cli/relay-process.ts';

// In the pages.
interface Element {
  readonly textContent: string;
  value: string;
  click(): void;
  requestSubmit(): void;
}
declare const document: { querySelector(name: string): Element; querySelectorAll(name: string): Iterable<Element> };
declare const location: { readonly href: string };

const { blocks } = parsePage('chapter', readFileSync(`${ROOT}docs/manual/4-pages.md`, 'utf8'));
const codeOf = (language: string, at: number): string => blocks.filter((one) => one.language === language)[at]!.code;
const chromium = await findChromium();
const browser = chromium && (await openBrowser(withFonts(chromium)));
const ends: (() => unknown)[] = [];

afterAll(async () => {
  await browser?.close();
  for (const end of ends) await end();
});

async function serveFromManual(at: number): Promise<string> {
  const relay = await startRelay();
  const { code } = transformSync(codeOf('ts', at).replace(':7700', `:${relay.port}`), { loader: 'ts' });
  const files = { '/': codeOf('html', at).replace('/main.ts', '/main.js'), '/main.js': await bundle(code) };
  const site = await serveFiles(new Map(Object.entries(files)));
  ends.push(site.close);
  return site.url;
}

const textsOf = (tab: Tab, selector: string): Promise<string[]> =>
  tab.run((name) => Array.from(document.querySelectorAll(name), ({ textContent }) => textContent), selector);
const shows = (tab: Tab, selector: string, ...texts: string[]): Promise<void> =>
  until(async () => JSON.stringify(await textsOf(tab, selector)) === JSON.stringify(texts), pause);
const say = (tab: Tab, text: string): Promise<void> =>
  tab.run((line) => {
    document.querySelector('form input').value = line;
    document.querySelector('form').requestSubmit();
  }, text);

const includes = (tab: Tab, selector: string, pattern: RegExp): Promise<void> =>
  until(async () => pattern.test((await textsOf(tab, selector)).join()), pause);

test('the room of the manual has at most 35 lines, with its form, and no `any`', () => {
  const page = `${codeOf('html', 0)}\n${codeOf('ts', 0)}`;
  expect(page.split('\n').filter(Boolean).length).toBeLessThanOrEqual(35);
  expect(page).not.toMatch(/\bany\b/);
});

(browser === undefined ? describe.skip : describe)('in several profiles', () => {
  test("the manual's room shows its members and each line in every tab, and a private line only to its reader", async () => {
    const ann = await browser!.open(await serveFromManual(0));
    const link = await ann.run(() => location.href);
    await shows(ann, 'p', 'alone');
    await say(ann, 'anybody?');
    const [bob, cat] = [
      await browser!.open(`${link.replace(/#.*/, (room) => room.toUpperCase())}.`, 'Bob'),
      await browser!.open(link, 'Cat'),
    ];
    for (const tab of [bob, cat]) await includes(tab, 'pre', /^Guest \d+: anybody\?\n$/);
    const second = await browser!.open(link);
    for (const tab of [ann, second]) await until(async () => (await textsOf(tab, 'option')).length === 3, pause);
    await ann.run(() => void Object.assign(document.querySelector('select'), { selectedIndex: 1 }));
    await say(ann, 'psst');
    await say(second, 'all');
    const linesOf = async (tab: Tab) =>
      (await textsOf(tab, 'pre'))[0]!
        .replaceAll(/Guest \d+: /g, '')
        .split('\n')
        .sort()
        .join();
    const others = async () => [await linesOf(bob), await linesOf(cat)].sort().join(' | ');
    await until(async () => (await others()) === ',(private) psst,all,anybody? | ,all,anybody?', pause);
    await includes(second, 'pre', /psst/);
    expect(await linesOf(second)).toBe(',(private) psst,all');
    await Promise.all([bob, cat].map((tab) => tab.close()));
    await until(async () => (await textsOf(second, 'option')).length === 1, pause);
    await say(ann, 'gone');
    await includes(ann, 'pre', /\(private\) Guest \d+: gone\nA line was lost/);
    await Promise.all([ann, second].map((tab) => tab.close()));
  });

  test("the manual's room says that its link is damaged", async () => {
    const ann = await browser!.open(`${await serveFromManual(0)}#room-1234`);
    await includes(ann, 'p', /damaged/);
    await ann.close();
  });

  test("the manual's friends get what they missed, and a used invite shows no error", async () => {
    const url = await serveFromManual(1);
    const ann = await browser!.open(url);
    await ann.run(() => document.querySelector('button').click());
    await until(async () => (await textsOf(ann, 'p'))[0] !== '', pause);
    const bob = await browser!.open((await textsOf(ann, 'p'))[0]!.replace('For one friend: ', ''), 'Bob');
    await shows(bob, 'p', 'You are friends.');
    await say(bob, 'hello');
    await shows(ann, 'pre', 'hello\n');
    await ann.close();
    await say(bob, 'still there?');
    await bob.reload();
    await shows(bob, 'p', 'You are friends.');
    const again = await browser!.open(url);
    await until(async () => (await textsOf(again, 'pre'))[0]!.endsWith('hello\nstill there?\n'), pause);
    await Promise.all([again, bob].map((tab) => tab.close()));
  });
});
