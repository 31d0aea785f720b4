/**
 * Each button that can show "Not done yet", pressed while the relay is away, with a second tab that takes the node.
 * Once the relay is back, the change is made or the bar says that it is not, and no note of a pending change stays.
 */
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { pause, until } from '../support/until.ts';
import { findChromium, type Tab } from './chromium.ts';
import { add, openFamilySite, roles, says, underPeople } from './family-page.ts';
import { barOf, BUTTONS, devicesAt, fateAt, userOf, type Row } from './pending-changes.ts';
import { press, type Site } from './shared-page.ts';

declare const page: SharedPage;
interface Root {
  querySelector(selector: string): Root & { readonly shadowRoot: Root; readonly textContent: string };
}
declare const document: Root;
declare const localStorage: { setItem(key: string, value: string): void };
declare const speak: () => void;

const chromium = await findChromium();
let site: Site;
const ends: (() => unknown)[] = [];

async function tabsOf(row: Row): Promise<{ readonly tab: Tab; readonly second: Tab; readonly before: string[] }> {
  const { tab, url } = await userOf(site, ends, row);
  const before = await devicesAt(tab);
  const second = await site.browser.open(url);
  ends.push(() => second.close());
  await second.run(() => page.app.ready);
  return { tab, second, before };
}

/** All work that the tab has asked for earlier has begun, too. */
const takeNode = (tab: Tab): Promise<void> => tab.run(() => page.tab.use(() => undefined));

/** The other tabs do not hear this one ask for the node, until it calls `speak`. */
const mute = (tab: Tab): Promise<void> =>
  tab.run(() => {
    const { prototype } = BroadcastChannel;
    const postMessage: unknown = Reflect.get(prototype, 'postMessage');
    prototype.postMessage = () => undefined;
    Object.assign(globalThis, { speak: () => void Object.assign(prototype, { postMessage }) });
  });

/** From now on, what other tabs write to `localStorage` does not reach this one. In a browser it is only late. */
const delayStorage = (tab: Tab): Promise<void> =>
  tab.run(() => {
    const seen = new Map<string, unknown>(Object.entries(localStorage));
    const setItem = localStorage.setItem.bind(localStorage);
    Object.assign(Object.getPrototypeOf(localStorage) as object, {
      getItem: (key: string) => seen.get(key) ?? null,
      setItem: (key: string, value: string) => (seen.set(key, value), setItem(key, value)),
    });
  });

/** Waits for the end of "Not done yet" in the dialog. */
async function outcomeAt(tab: Tab): Promise<string> {
  const outcome = (): Promise<string> =>
    tab.run(() => document.querySelector('hearsay-bar').shadowRoot.querySelector('dialog .outcome').textContent);
  await until(async () => !(await outcome()).startsWith('Not done yet'), pause);
  return outcome();
}

const FAILURE = /did not work|Try again/;

(chromium === undefined ? describe.skip : describe)('a change that is not done yet', () => {
  beforeAll(async () => {
    site = await openFamilySite(chromium!);
  });
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });
  afterAll(() => site.close());

  test.each(Object.entries(BUTTONS))('%s, with a second tab', async (_, row) => {
    const { tab, second, before } = await tabsOf(row);
    await site.withoutRelay(async () => {
      await row.press(tab);
      await says(tab, 'Not done yet');
      await takeNode(tab);
      await add(second, 'tea');
    });
    expect(await outcomeAt(tab)).toEqual(row.isAttended ? expect.stringMatching(FAILURE) : (row.success ?? ''));
    if (!row.isAttended) expect(await fateAt(second, row, before)).toBe('made');
    for (const one of [second, tab]) await until(async () => !(await barOf(one)).includes('is not done yet'), pause);
  });

  test('a new link fails if the tab with the node has given it up before its own tab gets the node', async () => {
    const { tab, second } = await tabsOf(BUTTONS['newLink']!);
    const people = await roles(tab);
    await site.withoutRelay(async () => {
      await underPeople(tab, 'Kim', 'New link');
      await mute(tab);
      await takeNode(second);
      await press(tab, 'New link', '.panel');
      await until(async () => (await barOf(second)).includes('under People was not made'), pause);
      await tab.run(() => speak());
      await takeNode(tab);
      await add(second, 'tea');
    });
    const outcome = await outcomeAt(tab);
    expect([outcome, await roles(tab)]).toEqual([expect.stringMatching(FAILURE), people]);
  });

  test.each([
    { name: 'handOver', ask: 'Make Dad the owner', confirm: 'Make Dad the owner', isStorageLate: false },
    { name: 'remove', ask: 'Remove', confirm: 'Remove Dad', isStorageLate: true },
  ])(
    '$name succeeds if the tab with the node has made it before its own tab gets the node',
    async ({ name, ask, confirm, isStorageLate }) => {
      const row = BUTTONS[name]!;
      const { tab, second, before } = await tabsOf(row);
      await underPeople(tab, 'Dad', ask);
      await mute(tab);
      await takeNode(second);
      if (isStorageLate) await delayStorage(tab);
      await press(tab, confirm, '.panel');
      expect(await fateAt(second, row, before)).toBe('made');
      await tab.run(() => speak());
      expect(await outcomeAt(tab)).toBe('');
    },
  );
});
