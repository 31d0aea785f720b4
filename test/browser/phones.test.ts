/** `npm run phones`. `PICTURE=1` rewrites docs/pictures/phones.webp, and `SCREENSHOTS=<folder>` saves the steps. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { builtFile, spawnModule, type Running } from '../support/child.ts';
import { findChromium, openBrowser, type Browser, type Screen, type Tab } from './chromium.ts';
import { find, press, ROOT, serveFiles, withFonts } from './shared-page.ts';

const SCRIPT = `${ROOT}scripts/phones.js`;
const LAPTOP = { width: 1360, height: 768, isCalm: true };
const NARROW = { width: 390, height: 844, isCalm: true };
const AT_FIRST = ['City bikeBob', 'Cordless drillAnn, via Bob', 'Step ladderAnn, via Bob'];
const WITH_TENT = [...AT_FIRST, 'Tent for twoAnn, via Bob'];

interface Element {
  readonly textContent: string;
  remove(): void;
  getBoundingClientRect(): { readonly top: number; readonly bottom: number };
}
declare const document: { querySelectorAll(selector: string): Iterable<Element> };

const chromium = await findChromium();
let command: ChildProcess;
let browser: Browser;
let tab: Tab;
let url: string;

async function start(port: string): Promise<string> {
  command = spawn(process.execPath, [SCRIPT, port], { stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const line of createInterface({ input: command.stdout! })) {
    const [address] = /http:\S+/.exec(line) ?? [];
    if (address !== undefined) return address;
  }
  throw new Error('The command has ended.');
}

const phone = (name: string) => tab.frame!(`name=${name}`);
const ready = (label: string) => find(tab, '.next[aria-disabled=false]', label);
const flip = async (name: string) => tab.click(await find(tab, `#${name} [role=switch]`));

async function follow(...labels: string[]): Promise<void> {
  for (const label of labels) await tab.click(await ready(label));
}

async function cardsOf(name: string): Promise<string[]> {
  await find(phone(name), '.status', 'All sent');
  return phone(name).run(() => Array.from(document.querySelectorAll('.card'), (card) => card.textContent).sort());
}

async function screenshot(name: string, screen: Partial<Screen> = {}): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (!folder) return;
  await tab.emulate({ ...LAPTOP, ...screen });
  writeFileSync(`${folder}/phones-${name}.png`, await tab.picture('png'));
  await tab.emulate(LAPTOP);
}

test('the command refuses an argument that is no port', () => {
  const { status, stderr } = spawnSync(process.execPath, [SCRIPT, '70000'], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([2, 'usage: npm run phones [port]\n']);
});

(chromium === undefined ? describe.skip : describe)('three phones, started with a port that is busy', () => {
  beforeAll(async () => {
    const other = await serveFiles(new Map());
    browser = await openBrowser(withFonts(chromium!));
    url = await start(new URL(other.url).port).finally(other.close);
    tab = await browser.open(url);
    await tab.emulate(LAPTOP);
  });
  afterAll(async () => {
    command.kill();
    await browser.close();
  });

  // Each test goes on from the one before it.
  test("on a narrow screen, the first step leaves most of Ann's phone in sight", async () => {
    await ready('Only Ann online');
    await tab.emulate(NARROW);
    const { top, bottom } = await tab.run(() => {
      const [box] = Array.from(document.querySelectorAll('#Ann iframe'), (one) => one.getBoundingClientRect());
      return { top: box!.top, bottom: box!.bottom };
    });
    await screenshot('first-small', NARROW);
    await tab.emulate(LAPTOP);
    expect((NARROW.height - top) / (bottom - top)).toBeGreaterThan(0.9);
  });

  test('in five clicks, an offer reaches Cat with no two phones on together, and a private one stops at Bob', async () => {
    await ready('Only Ann online');
    expect(await cardsOf('Cat')).toEqual(AT_FIRST);
    await screenshot('first');
    await screenshot('narrow', { width: 900, height: 850, isDark: true });
    await follow('Only Ann online', 'Offer the tent', 'Offer the keys', 'Only Bob online');
    await ready('Only Cat online');
    expect(await cardsOf('Bob')).toContain('Keys to my flatAnn');
    await follow('Only Cat online');
    await find(tab, '.outcome h2', 'The tent reached Cat, with no two phones online together.');
    await find(tab, '.outcome h2', 'The keys stopped at Bob.');
    expect(await cardsOf('Cat')).toEqual(WITH_TENT);
    await find(tab, '#Bob .off');
    // Chromium logs each dial of a phone that is off.
    expect(tab.complaints.filter((line) => !line.startsWith('WebSocket'))).toEqual([]);
    await screenshot('last');
  });

  test("on a narrow screen, the result and the tent on Cat's phone are in view together", async () => {
    await tab.emulate(NARROW);
    const boxOf = (selector: string, text: string) =>
      Array.from(document.querySelectorAll(selector))
        .filter(({ textContent }) => textContent.includes(text))
        .map((element) => element.getBoundingClientRect())
        .map(({ top, bottom }) => ({ top, bottom }))[0]!;
    const result = await tab.run(boxOf, '.outcome', 'The tent');
    const frame = await tab.run(boxOf, '#Cat iframe', '');
    const tent = await phone('Cat').run(boxOf, '.card', 'Tent for two');
    await screenshot('small', NARROW);
    await tab.emulate(LAPTOP);
    expect(result.top).toBeGreaterThanOrEqual(0);
    expect(frame.top + tent.bottom).toBeLessThanOrEqual(NARROW.height);
  });

  test('the program on the page runs as it stands, and brings Cat the tent without the keys', async () => {
    const [code] = await tab.run(() => Array.from(document.querySelectorAll('.source pre'), (pre) => pre.textContent));
    const folder = dirname(builtFile('shelf.js'));
    writeFileSync(builtFile('shelf.js'), code!);
    const inviteOf = async (one: Running) => (await one.line((line) => line.startsWith('Invite: '))).slice(8);
    const ann = spawnModule('shelf.js', ['ann'], folder);
    const bob = spawnModule('shelf.js', ['bob', await inviteOf(ann)], folder);
    const cat = spawnModule('shelf.js', ['cat', await inviteOf(bob)], folder);
    await cat.line((line) => line === 'I can borrow: tent');
    await Promise.all([ann, bob, cat].map((one) => one.kill()));
    expect(cat.output).not.toContain('I can borrow: keys');
    expect([ann.errors, bob.errors, cat.errors]).toEqual(['', '', '']);
  });

  test('a reload keeps the offers and the switches, and a question reaches Ann while the others are off', async () => {
    await tab.reload();
    await find(tab, '#Ann .off');
    expect(await cardsOf('Cat')).toEqual(WITH_TENT);
    if (process.env['PICTURE']) {
      await tab.run(() => [...document.querySelectorAll('.source')].forEach((source) => source.remove()));
      writeFileSync(`${ROOT}docs/pictures/phones.webp`, await tab.picture('webp'));
    }
    await press(phone('Cat'), 'Tent for two');
    await find(phone('Cat'), '[aria-label=Message]', '', 'focus');
    await tab.write('On Friday?');
    await tab.press('Enter');
    await find(phone('Cat'), '.lines .faint', 'On its way');
    await find(phone('Cat'), '[placeholder="Your question"]');
    await cardsOf('Cat');
    await screenshot('question');
    await flip('Cat');
    await flip('Ann');
    await press(phone('Ann'), 'Chats', 'nav');
    await find(phone('Ann'), '.entry', 'Cat: Tent for twoOn Friday?');
  });

  test('an offer needs a title, and the guide no longer points to a tent that Ann has withdrawn', async () => {
    await press(phone('Ann'), 'Lend', 'nav');
    await press(phone('Ann'), 'Offer something');
    await find(phone('Ann'), '[name=what]', '', 'focus');
    await tab.write('   ');
    expect(await phone('Ann').run(() => [...document.querySelectorAll('[name=what]:invalid')].length)).toBe(1);
    await tab.press('Escape');
    await find(phone('Ann'), 'body:not(:has(dialog))');
    await find(tab, '.outcome .hint', 'Your turn. Tap the tent');
    await press(phone('Ann'), 'Tent for two');
    await press(phone('Ann'), 'Withdraw');
    await find(tab, '.outcome .hint', 'Your turn. The tent is no longer on offer.');
  });

  test('a second tab takes the phones over, and "Start again" erases them', async () => {
    const first = tab;
    tab = await browser.open(url);
    await tab.emulate(LAPTOP);
    await find(first, 'h1', 'The phones are in another tab.');
    await press(tab, 'Start again');
    await ready('Only Ann online');
    expect(await cardsOf('Cat')).toEqual(AT_FIRST);
  });

  test('the hints lead to the end if the visitor leaves two phones on, and the page then claims less', async () => {
    await follow('Only Ann online', 'Offer the tent', 'Offer the keys');
    await ready('Only Bob online');
    await flip('Bob');
    await follow('Only Cat online');
    await find(tab, '.outcome h2', 'The tent reached Cat.');
    expect(await cardsOf('Cat')).toEqual(WITH_TENT);
  });

  test('Ctrl-C deletes the data of the relay, and the open page begins anew with the next run', async () => {
    const folders = (): number => readdirSync(`${ROOT}build`).filter((name) => name.startsWith('phones-')).length;
    const before = folders();
    command.kill('SIGINT');
    expect(await once(command, 'exit')).toEqual([0, null]);
    expect(folders()).toBe(before - 1);
    await find(tab, 'h1', 'The command has ended.');
    expect(await start(new URL(url).port)).toBe(url);
    await ready('Only Ann online');
    expect(await cardsOf('Cat')).toEqual(AT_FIRST);
  });
});
