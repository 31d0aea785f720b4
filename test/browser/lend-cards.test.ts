/** The grid of examples/lend with 3,000 offers and 150 friends. Getters count what it reads. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';
import { bundlePage, find, PHONE, ROOT, serveFiles, withFonts } from './shared-page.ts';

const PAGE = `
  import { flushSync } from 'react-dom';
  import { createRoot } from 'react-dom/client';
  import { Cards } from './Cards.tsx';
  import { friendWith } from './parts.tsx';
  import './style.css';

  let reads;
  const people = Array.from({ length: 150 }, (_, at) => ({
    person: 'person' + at,
    name: 'Friend ' + at,
    get devices() { reads.friends += 1; return ['device' + at]; },
  }));
  const offers = Array.from({ length: 3001 }, (_, at) => ({
    address: String(at),
    by: 'device' + (at % 150),
    data: {
      get what() { reads.drawn += 1; return 'Thing ' + at; },
      get isTaken() { reads.offers.add(at); return at === 2998; },
    },
  }));
  const root = createRoot(document.querySelector('main'));
  const open = () => {};
  globalThis.show = (start, end) => {
    reads = { friends: 0, drawn: 0, offers: new Set() };
    const caption = ({ by }) => friendWith(by, people).name;
    flushSync(() => root.render(<Cards offers={offers.slice(start, end)} caption={caption} open={open} />));
    return { ...reads, offers: reads.offers.size };
  };`;
const HTML = `<!doctype html><meta name="viewport" content="width=device-width"><link rel="stylesheet" href="page.css">
  <main></main><script type="module" src="page.js"></script>`;

declare const show: (start: number, end: number) => object;

const chromium = await findChromium();

(chromium === undefined ? describe.skip : describe)('the cards of the page for lending', () => {
  let browser: Browser;
  let host: Awaited<ReturnType<typeof serveFiles>>;
  let tab: Tab;
  beforeAll(async () => {
    const stdin = { contents: PAGE, loader: 'jsx', resolveDir: `${ROOT}examples/lend/src` } as const;
    host = await serveFiles(new Map([['/', HTML], ...(await bundlePage({ stdin }))]));
    browser = await openBrowser(withFonts(chromium!));
    tab = await browser.open(host.url);
    await tab.emulate(PHONE);
  });
  afterAll(() => browser.close().finally(host.close));

  test('a new offer among 3,000 draws one card, reads one screenful, and searches no friends', async () => {
    expect(await tab.run(() => [show(0, 3000), show(0, 3001)])).toEqual([
      { drawn: 12, offers: 13, friends: 150 },
      { drawn: 1, offers: 13, friends: 0 },
    ]);
    await find(tab, 'li:first-child', 'Thing 3000Friend 0');
  });

  test('scrolling brings further cards, up to the taken ones at the end', async () => {
    await tab.run(() => show(2970, 3000));
    for (const count of [24, 30]) {
      await tab.load('scrollTo(0, document.body.scrollHeight)');
      await find(tab, `li:nth-child(${count}):last-child`);
    }
    await find(tab, 'main:not(:has(.more)) li:last-child .taken', 'Thing 2998');
  });
});
