/** Signing out and leaving remove nothing for others, and erase no only copy unasked. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { findChromium, type Tab } from './chromium.ts';
import {
  add,
  founder,
  ids,
  join,
  linkFor,
  openFamilySite,
  roles,
  says,
  settled,
  shows,
  underPeople,
} from './family-page.ts';
import { expectUsable, find, press, type Site } from './shared-page.ts';

declare const page: SharedPage;
declare const localStorage: object;
declare const downloaded: Blob;

const chromium = await findChromium();
let site: Site;

const identity = (tab: Tab): Promise<string> => tab.run(() => page.tab.use(({ id }) => id));
const refusal = (tab: Tab): Promise<unknown> =>
  tab.run(() => page.signOut().catch(({ code, value }: { code: string; value: string }) => [code, value]));

async function expectErased(tab: Tab): Promise<void> {
  await find(tab, '.detail', 'Were you invited?');
  expect([await ids(tab), await tab.run(() => page.app.history())]).toEqual([[], []]);
  expect(await tab.run(() => JSON.stringify(localStorage))).not.toContain('milk');
}

(chromium === undefined ? describe.skip : describe)('signing out', () => {
  beforeAll(async () => {
    site = await openFamilySite(chromium!);
  });
  afterAll(() => site.close());

  test.each([
    ['a store', ''],
    ['keys', '?keys'],
  ])('with %s, it empties both tabs, and the group keeps their last change', async (_, query) => {
    const mum = await founder(site, query);
    const link = (await linkFor(mum, 'Dad')).replace('#', `${query}#`);
    await mum.close();
    const first = await site.browser.open(link);
    await press(first, 'Join', '.prompt');
    await settled(first, 'Nobody else');
    const second = await site.browser.open(site.url + query);
    await settled(second, 'Nobody else');
    const before = await identity(first);
    await second.load("list.add('eggs')");
    await first.load('void page.signOut()');
    for (const tab of [first, second]) await expectErased(tab);
    expect(await identity(second)).not.toBe(before);
    const again = await join(site, link);
    expect(await ids(again)).toEqual(['milk', 'eggs']);
    expect(await again.run(() => page.inGroup(({ people }) => people.flatMap(({ devices }) => devices)))).not.toContain(
      before,
    );
    await Promise.all([first, second, again].map((tab) => tab.close()));
  });

  test('a page that closes midway finishes at its next load', async () => {
    const mum = await founder(site);
    const dad = await join(site, await linkFor(mum, 'Dad'));
    await dad.load('indexedDB.deleteDatabase = () => (location.reload(), {}); void page.signOut()');
    await expectErased(dad);
    expect([await ids(mum), await roles(mum)]).toEqual([['milk'], ['Dad: member', 'Mum: owner']]);
    await Promise.all([mum.close(), dad.close()]);
  });

  test('a wrong link names its person, and a child who took it gets to her own', async () => {
    const mum = await founder(site);
    const [dads, kims] = [await linkFor(mum, 'Dad'), await linkFor(mum, 'Kim')];
    const tab = await site.browser.open(dads, 'Kim');
    await says(tab, 'Join as Dad?');
    await expectUsable(tab, 'out-join');
    await press(tab, 'I am not Dad');
    await expectErased(tab);
    await tab.load(`location.hash = '${new URL(dads).hash}'`);
    await press(tab, 'Join', '.prompt');
    await settled(tab, 'Online: Mum');
    await tab.load(`location.hash = '${new URL(kims).hash}'`);
    await says(tab, 'It is for Kim. In this browser, you are Dad.');
    await expectUsable(tab, 'out-wrong-link');
    await press(tab, 'Sign out', '.prompt');
    await says(tab, 'Join as Kim?');
    await press(tab, 'Join', '.prompt');
    await shows(tab, 'milk');
    await settled(mum, 'Online: Kim');
    await Promise.all([mum.close(), tab.close()]);
  });

  test('an owner who leaves names the next, and her items and the links that she made stay', async () => {
    const mum = await founder(site);
    const [dads, kims] = [await linkFor(mum, 'Dad'), await linkFor(mum, 'Kim')];
    const dad = await join(site, dads);
    await settled(mum, 'Online: Dad');
    await dad.close();
    await underPeople(mum, 'Mum (you)', 'Leave the group');
    await find(mum, 'label', 'Dad', 'click');
    await expectUsable(mum, 'out-leave');
    await press(mum, 'Leave the group');
    await expectErased(mum);
    const kim = await join(site, kims);
    expect(await roles(kim)).toEqual(['Dad: owner', 'Kim: member']);
    await Promise.all([mum.close(), kim.close()]);
  });

  test('the sheet drops its warning once everything has been sent', async () => {
    const mum = await founder(site);
    const dad = await join(site, await linkFor(mum, 'Dad'));
    await site.withoutRelay(async () => {
      await add(dad, 'eggs');
      await underPeople(dad, 'Sign out');
      await says(dad, 'Some changes or files may be only on this device');
    });
    expect((await find(dad, '.panel:not(:has(.warning)) .danger')).text).toBe('Sign out');
    await Promise.all([mum.close(), dad.close()]);
  });

  test('a store that loads itself gets its first state again', async () => {
    const mum = await founder(site, '?self-loading');
    await mum.reload();
    await shows(mum, 'milk');
    await mum.load('void page.signOut({ force: true })');
    await expectErased(mum);
    await mum.close();
  });

  test('it refuses to lose private data, the way back in or an unsent change, unless the user agrees', async () => {
    const mum = await founder(site);
    expect(await refusal(mum)).toEqual(['HEARSAY_REFUSED', 'private']);
    await linkFor(mum, 'Dad');
    expect(await refusal(mum)).toEqual(['HEARSAY_REFUSED', 'access']);
    await site.withoutRelay(async () => {
      await add(mum, 'eggs');
      await underPeople(mum, 'Sign out');
      expect(await refusal(mum)).toEqual(['HEARSAY_UNREACHABLE', 'unsent']);
      await says(mum, 'Some changes or files may be only on this device');
      await expectUsable(mum, 'out-losses');
      await mum.load(
        'URL.createObjectURL = (blob) => void (window.downloaded = blob); HTMLAnchorElement.prototype.click = () => {}; 0',
      );
      await press(mum, 'Download the data');
      expect(JSON.parse(await mum.run(() => downloaded.text()))).toEqual({ list: [{ id: 'milk' }, { id: 'eggs' }] });
      await press(mum, 'Sign out and lose that');
      await expectErased(mum);
    });
    await mum.close();
  });
});
