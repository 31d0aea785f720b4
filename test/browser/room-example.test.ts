/**
 * `npm run example -- room`, in three profiles. `PICTURE=1` rewrites docs/pictures/room.webp, and
 * `SCREENSHOTS=<folder>` saves the steps.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';
import { builtFile, spawnModule, type Running } from '../support/child.ts';
import { pause, until } from '../support/until.ts';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';
import { ROOT, withFonts } from './shared-page.ts';

// In the pages.
interface Element {
  readonly textContent: string;
  value: string;
  scrollTop: number;
  readonly scrollWidth: number;
  readonly clientWidth: number;
  checkVisibility(options: object): boolean;
  getBoundingClientRect(): Record<'right' | 'bottom', number>;
  dispatchEvent(event: Event): void;
  addEventListener(type: string, listener: () => void): void;
  requestSubmit(): void;
}
declare const document: {
  readonly hidden: boolean;
  querySelector(name: string): Element;
  querySelectorAll(name: string): Iterable<Element>;
};
declare const location: { readonly href: string };
declare const localStorage: { setItem(key: string, value: string): void };

const WIDE_NAME = 'W'.repeat(24);
const ARABIC = 'أنا أستخدم hearsay   كل يوم';
const LAPTOP = { width: 1280, height: 720, isCalm: true };
const PICTURE = { ...LAPTOP, width: 960, height: 520 };

const chromium = await findChromium(false, true);
const ports = [`${await freePort()}`, `${await freePort()}`];
let browser: Browser;
let example: Running;
let link: string;
let ann: Tab, bob: Tab, second: Tab;

const textsOf = (tab: Tab, selector: string): Promise<string[]> =>
  tab.run(
    (name) =>
      [...document.querySelectorAll(name)]
        .filter((one) => one.checkVisibility({ visibilityProperty: true }))
        .map(({ textContent }) => textContent),
    selector,
  );
const shows = (tab: Tab, selector: string, ...texts: string[]): Promise<void> =>
  until(async () => JSON.stringify(await textsOf(tab, selector)) === JSON.stringify(texts), pause);
const has = (tab: Tab, selector: string, text: string): Promise<void> =>
  until(async () => (await textsOf(tab, selector)).includes(text), pause);
const valueOf = (tab: Tab, selector: string): Promise<string> =>
  tab.run((name) => document.querySelector(name).value, selector);
const fill = (tab: Tab, selector: string, value: string): Promise<void> =>
  tab.run(
    (name, text) => Object.assign(document.querySelector(name), { value: text }).dispatchEvent(new Event('input')),
    selector,
    value,
  );

async function say(tab: Tab, text: string): Promise<void> {
  await fill(tab, '#text', text);
  await tab.run(() => document.querySelector('form').requestSubmit());
}

async function start(): Promise<string> {
  example = spawnModule('scripts/example.js', ['room', ...ports]);
  return /http:\S+/.exec(await example.line())![0];
}

async function screenshot(tab: Tab, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder) writeFileSync(`${folder}/room-${name}.png`, await tab.picture('png'));
}

(chromium === undefined ? describe.skip : describe)('the example of a room', () => {
  beforeAll(async () => {
    for (const path of ['examples/room', 'examples/phones/font.css'])
      cpSync(ROOT + path, builtFile(path), { recursive: true });
    mkdirSync(builtFile('dist/cli'), { recursive: true });
    const savePid = `writeFileSync(${JSON.stringify(builtFile('relay.pid'))}, String(process.pid));`;
    const relay = `import { writeFileSync } from 'node:fs'; ${savePid} await import('../../src/tools/cli/bin.js');`;
    writeFileSync(builtFile('dist/cli/bin.js'), relay);
    browser = await openBrowser(withFonts(chromium!));
    ann = await browser.open(`${await start()}?fbclid=abc`);
    await ann.emulate(LAPTOP);
    link = await ann.run(() => location.href);
  });
  afterAll(async () => {
    await example.kill('SIGTERM');
    await browser.close();
  });

  // Each test goes on from the one before it.
  test('a newcomer whose clock is behind is listed, and gets a line that the room has forgotten', async () => {
    const old = JSON.stringify([{ id: 1, name: 'Ann', text: 'long ago', at: 0, state: 'sent' }]);
    await ann.run((key, lines) => localStorage.setItem(key, lines), `lines/${link.split('#')[1]}`, old);
    await ann.reload();
    await fill(ann, '#name', 'Ann');
    await shows(ann, '.hint h2', 'You are the first one here.');
    await say(ann, 'anybody?');
    await shows(ann, '[data-state=waiting] p', 'anybody?');
    bob = await browser.open(link, 'Bob');
    await bob.load('{ const { now } = Date; Date.now = () => now() - 45_000; }');
    await fill(bob, '#name', 'Bob');
    await shows(ann, '.people li', 'You', 'Bob');
    await shows(bob, '.lines p', 'long ago', 'anybody?');
    await shows(ann, '[data-state=waiting] p');
    expect(example.errors).toBe('');
  });

  test('two windows list the same people, and share their name and their lines', async () => {
    second = await browser.openWindow!(link);
    await shows(second, '.people li', 'You', 'Bob');
    await fill(second, '#name', 'Anna');
    await say(second, ARABIC);
    await shows(bob, '.people li', 'You', 'Anna');
    await shows(bob, '.lines b', 'Ann', 'Anna');
    await shows(bob, '.lines p:dir(rtl)', ARABIC);
    for (const tab of [ann, second]) await shows(tab, '.own p', 'long ago', 'anybody?', ARABIC);
    expect([await textsOf(ann, '.people li'), await valueOf(ann, '#name')]).toEqual([['You', 'Bob'], 'Anna']);
    await second.close();
  });

  test('a long line arrives whole, a longer one stays in its field, and a reader who scrolls up stays there', async () => {
    const long = 'long '.repeat(400).replace(/ $/, '.');
    await say(bob, `${long}.`);
    await shows(bob, '.problem', 'This has 2001 characters, and a line can have 2000.');
    expect(await valueOf(bob, '#text')).toBe(`${long}.`);
    await say(bob, long);
    await has(ann, '.lines p', long);
    const scrollTop = () => ann.run(() => document.querySelector('.lines').scrollTop);
    expect(await scrollTop()).toBeGreaterThan(0);
    await ann.run(async () => {
      const list = Object.assign(document.querySelector('.lines'), { scrollTop: 0 });
      await new Promise<void>((end) => list.addEventListener('scroll', end));
    });
    await say(bob, 'more');
    await has(ann, '.lines p', 'more');
    expect(await scrollTop()).toBe(0);
  });

  test('a private line reaches only its reader, and is not sent once that reader has left', async () => {
    const reader = await ann.run(() => document.querySelector('option:last-child').value);
    await fill(ann, 'select', reader);
    await say(ann, 'psst');
    await shows(bob, 'li:has(i) p', 'psst');
    const cat = await browser.open(link, 'Cat');
    await fill(cat, '#name', 'Cat');
    await has(cat, '.lines p', 'long ago');
    expect(await textsOf(cat, '.lines p')).not.toContain('psst');
    await shows(ann, '.people li', 'You', 'Bob', 'Cat');
    expect(await valueOf(ann, 'select')).toBe(reader);
    await fill(ann, 'select', await ann.run(() => document.querySelector('option:last-child').value));
    await cat.close();
    await say(ann, 'too late');
    await shows(ann, '.people li', 'You', 'Bob');
    await say(ann, 'secret');
    expect(await valueOf(ann, '#text')).toBe('secret');
    await shows(ann, '.problem', 'Cat is not here, so nothing was sent.');
  });

  test('a person whose tab is hidden stays listed, and learns meanwhile that a private line is lost', async () => {
    const cover = await browser.open('about:blank');
    await cover.front!();
    // A headless shell hides no tab.
    if (!chromium!.path.endsWith('shell')) await until(() => ann.run(() => document.hidden), pause);
    await shows(ann, '[data-state=lost] p', 'too late');
    expect(await textsOf(bob, '.people li')).toEqual(['You', 'Anna']);
    await cover.close();
    await ann.front!();
    await screenshot(ann, 'private');
    await fill(ann, 'select', '');
    await say(ann, 'all');
    await has(bob, '.lines p', 'all');
    expect((await textsOf(bob, '.lines p')).slice(-3)).toEqual(['more', 'psst', 'all']);
  });

  test('a wide name stays in sight, also at a pointer in the corner of a narrow screen', async () => {
    await fill(bob, '#name', WIDE_NAME);
    await say(bob, 'look here');
    const floor = await bob.run(() => {
      const { right, bottom } = document.querySelector('.floor').getBoundingClientRect();
      return { x: right - 8, y: bottom - 8 };
    });
    await bob.click(floor);
    await has(ann, '.lines b', WIDE_NAME);
    await until(() => ann.run(() => [...document.querySelectorAll('.cursor.low')].length === 1), pause);
    for (const width of [320, 390, 1280]) {
      await ann.emulate({ ...LAPTOP, width });
      await screenshot(ann, `${width}`);
      // Anything that sticks out of a box makes it scrollable.
      const overflowing = await ann.run(() =>
        ['html', '.floor', '.people', '.lines', 'aside'].filter((name) => {
          const box = Object.assign(document.querySelector(name), name === '.floor' && { scrollTop: 99 });
          return box.scrollWidth > box.clientWidth || (name === '.floor' && box.scrollTop > 0);
        }),
      );
      expect({ width, overflowing }).toEqual({ width, overflowing: [] });
    }
  });

  test('when the relay ends, the command and the pages say so, and a line waits for the next run', async () => {
    process.kill(Number(readFileSync(builtFile('relay.pid'), 'utf8')));
    await example.line((line) => line.startsWith('The relay has ended'));
    expect(await example.ended).toEqual({ code: 1, signal: null });
    await shows(ann, '.hint h2', 'No connection.');
    await say(ann, 'still there?');
    await has(ann, '[data-state=waiting] p', 'still there?');
    await screenshot(ann, 'offline');
    await start();
    await has(bob, '.lines p', 'still there?');
    await shows(ann, '[data-state=waiting] p');
    expect([ann, bob].flatMap((tab) => tab.complaints).filter((line) => !line.startsWith('WebSocket'))).toEqual([]);
  });

  test('three people in a new room see each other, their pointers, and the lines that are for them', async () => {
    const enter = async (url: string, name: string): Promise<Tab> => {
      const tab = await browser.open(url, `another ${name}`);
      await tab.emulate(PICTURE);
      await fill(tab, '#name', name);
      return tab;
    };
    const host = await enter(link.split('#')[0]!, 'Ann');
    const url = await host.run(() => location.href);
    const guest = await enter(url, 'Bob');
    await shows(host, '.people li', 'You', 'Bob');
    const late = await enter(url, 'Cat');
    await shows(host, '.people li', 'You', 'Bob', 'Cat');
    const talk = [
      [host, 'Bonfire by the river at eight?'],
      [guest, 'I am in. Who brings wood?'],
      [late, 'I have a bag of it.'],
    ] as const;
    for (const [tab, text] of talk) {
      await say(tab, text);
      for (const reader of [host, guest, late]) await has(reader, '.lines p', text);
    }
    await has(guest, '.people li', 'Ann');
    const hostId = await guest.run(
      () => [...document.querySelectorAll('option')].find((one) => one.textContent === 'Ann')!.value,
    );
    await fill(guest, 'select', hostId);
    await say(guest, "It is Cat's birthday. I have a cake.");
    await shows(host, 'li:has(i) p', "It is Cat's birthday. I have a cake.");
    await guest.click({ x: 130, y: 190 });
    await late.click({ x: 440, y: 410 });
    await until(() => host.run(() => [...document.querySelectorAll('.cursor')].length === 2), pause);
    await shows(host, '[data-state=waiting] p');
    await shows(late, '.lines p', ...talk.map(([, text]) => text));
    if (process.env['PICTURE']) writeFileSync(`${ROOT}docs/pictures/room.webp`, await host.picture('webp'));
    for (const tab of [host, guest, late]) await tab.close();
  });

  test('a damaged link opens no room, and Ctrl-C ends the command', async () => {
    const cut = await browser.open(link.slice(0, -1));
    await shows(cut, '.hint h2', 'This link is damaged.');
    await screenshot(cut, 'damaged');
    expect(await example.kill('SIGINT')).toEqual({ code: 0, signal: null });
  });
});
