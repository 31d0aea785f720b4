/** A family recovers from its mishaps with people and links, through the bar. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { layoutFaults } from './bar-layout.ts';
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
  shownLink,
  shows,
  underPeople,
} from './family-page.ts';
import { enter, expectUsable, find, press, type Site } from './shared-page.ts';
import { pause, until } from '../support/until.ts';

declare const page: SharedPage;
declare const list: { add(id: string, title: string): void };
declare const location: { href: string };

const GRAN = 'Grandmother Wilhelmina Featherstone of Aberystwyth';
const ASKS_NAME = 'The others do not know your name';
const chromium = await findChromium();
let site: Site;

const goTo = (tab: Tab, url: string): Promise<void> => tab.run((to) => void (location.href = to), url);

async function expectDead(link: string): Promise<void> {
  const tab = await site.browser.open(link, 'Stranger');
  await press(tab, 'Join', '.prompt');
  await says(tab, 'This link no longer works');
  await tab.close();
}

(chromium === undefined ? describe.skip : describe)('the people of a shared page', () => {
  beforeAll(async () => {
    site = await openFamilySite(chromium!);
  });
  afterAll(() => site.close());

  test('a lost founder is replaced only for those who agree, and comes back by a new link', async () => {
    const mum = await founder(site);
    const links = [await linkFor(mum, 'Dad'), await linkFor(mum, 'Kim')] as const;
    await find(mum, '.note', 'Save your own link');
    await linkFor(mum, 'Gran');
    await goTo(mum, '/font.css'); // The lost phone keeps its storage, and runs no node.
    const dad = await join(site, links[0].replace('#', '#/'));
    const kim = await join(site, `${links[1]}&utm_source=chat`);
    await underPeople(dad, 'Mum', 'Mum has lost access');
    await expectUsable(dad, 'people-take-over');
    await press(dad, 'Become the owner');
    await says(dad, 'You are the owner here');
    await underPeople(dad);
    await find(dad, '.person', 'KimOnline · Has not agreed');
    await underPeople(dad, 'Mum', 'Remove');
    expect((await find(dad, 'dialog p', 'These people have not agreed')).text).toMatch(/with Mum: Kim\.$/);
    await press(kim, 'Read more and decide');
    await says(kim, 'Should Dad become the owner?');
    await expectUsable(kim, 'people-consent');
    expect(await roles(kim)).toContain('Mum: owner');
    await press(kim, 'Make Dad the owner');
    await says(kim, 'Dad is the owner now');

    await underPeople(dad, 'Mum', 'Remove');
    expect((await find(dad, 'dialog p', 'These people have only a link')).text).toMatch(/: Gran\.$/);
    expect((await find(dad, 'dialog p', 'The links that Mum made')).text).toContain('Kim');
    await press(dad, 'Remove Mum');
    await says(dad, 'Mum was removed');
    await kim.press('Escape');
    await find(kim, '.note', 'Save your own link');
    await expectUsable(kim, 'people-save-link');
    await underPeople(kim);
    await find(kim, '.person', 'Dad');
    const back = await site.browser.open(links[1], 'Guest');
    await press(back, 'Join', '.prompt');
    await says(back, 'This link no longer works');
    await goTo(back, await linkFor(dad, 'Mum'));
    await says(back, 'Join as Mum?');
    await press(back, 'Join', '.prompt');
    await shows(back, 'milk');
    expect(await roles(back)).toEqual(['Dad: owner', 'Kim: member', 'Mum: member']);

    await goTo(mum, site.url);
    await find(mum, '.summary:has(.faces:empty)', 'Dad has removed you');
    await find(mum, '.note:only-child', 'Somebody has taken over');
    await expectUsable(mum, 'people-ousted');

    await underPeople(dad, 'Dad (you)', 'Leave the group');
    await find(dad, 'fieldset label', 'Mum');
    await dad.run(() => page.inGroup((group) => group.remove(group.people.find(({ name }) => name === 'Mum')!.id)));
    await find(dad, 'fieldset label:only-of-type', 'Kim');
    await dad.run(() => page.inGroup((group) => group.handOver(group.people.find(({ me }) => !me)!.id)));
    await find(kim, '.list li:first-child small', 'Owner');
    await Promise.all([mum, dad, kim, back].map((tab) => tab.close()));
  });

  test('a reader stays one with a replaced link and after a fresh start, until the owner lets her edit', async () => {
    const mum = await founder(site);
    await press(mum, 'Invite', '.pill');
    await find(mum, 'label', 'Can only read', 'click');
    await expectUsable(mum, 'people-invite');
    await enter(mum, 'dialog form input', GRAN);
    const unsent = await shownLink(mum);
    await underPeople(mum);
    await find(mum, '.person small', 'Can only read · Invited, not opened yet');
    await expectUsable(mum, 'people-list');
    await underPeople(mum, GRAN, 'New link', 'New link');
    const gran = await join(site, await shownLink(mum));
    await expectDead(unsent);
    await find(gran, '.bar:has(.main[hidden]) .note', 'You can read this');
    await expectUsable(gran, 'people-reader');
    await expect(gran.run(() => page.invite('Eve', { role: 'admin' }))).rejects.toThrow('Only the owner');
    await expect(mum.run(() => page.invite(undefined, { role: 'reader' }))).rejects.toThrow('personal link');
    await gran.close();

    await mum.run(() => page.startAfresh());
    await press(mum, 'Make a link', '.list');
    const moved = await join(site, await shownLink(mum));
    expect(await moved.run(() => page.app.status.isReadOnly)).toBe(true);
    await underPeople(mum, GRAN);
    await expectUsable(mum, 'people-sheet');
    await find(mum, 'label', 'Can edit', 'click');
    await press(mum, 'Save');
    await find(moved, '.pill button', 'Invite');
    await add(moved, 'tea');
    await shows(mum, 'tea');
    await Promise.all([mum.close(), moved.close()]);
  });

  test('a removal without the relay is not done, also after a reload, until the relay has it', async () => {
    const mum = await founder(site);
    const link = await linkFor(mum, 'Kim');
    await site.withoutRelay(async () => {
      await settled(mum, 'No connection');
      await expectUsable(mum, 'people-cut-off');
      await underPeople(mum, 'Kim', 'Remove', 'Remove Kim');
      await find(mum, '.note', 'Your change under People is not done yet');
      await says(mum, 'Not done yet');
      await mum.reload();
      await find(mum, '.note', 'Your change under People is not done yet');
      await expectUsable(mum, 'people-pending');
    });
    await mum.reload();
    await find(mum, '.bar:has(.notes:empty) .summary', 'Only on this device');
    await mum.close();
    await expectDead(link);
  });

  test('a removal is not done while a full relay refuses the new key', async () => {
    const mum = await founder(site);
    const [link] = [await linkFor(mum, 'Dad'), await linkFor(mum, 'Kim')];
    await mum.run(() =>
      page.tab.use(async (node) => {
        const ballast = await node.group('ballast');
        for (const half of [1, 2]) await ballast.send(new Uint8Array(700_000).fill(half));
        await ballast.invite({ for: 'Gus' });
      }),
    );
    await site.resizeRelay('1MB');
    try {
      await mum.reload();
      await underPeople(mum, 'Kim', 'Remove', 'Remove Kim');
      await find(mum, '.note', 'Your change under People is not done yet');
      await says(mum, 'Not done yet');
      await mum.reload();
      await find(mum, '.note', 'Your change under People is not done yet');
    } finally {
      await site.resizeRelay('256MB');
    }
    await mum.reload();
    // A page may have closed before it signed the removal, and then this one signs it.
    await until(async () => !(await roles(mum)).includes('Kim: member'), pause);
    await until(async () => !(await find(mum, '.bar')).text.includes('is not done yet'), pause);
    await mum.close();
    const dad = await join(site, link);
    expect(await roles(dad)).toEqual(['Dad: member', 'Mum: owner']);
    await dad.close();
  });

  test('signing out the other devices ends a lost phone and its link', async () => {
    const phone = await founder(site);
    await underPeople(phone, 'My link');
    const link = await shownLink(phone);
    const laptop = await join(site, link);
    await underPeople(laptop, 'Mum (you)');
    await says(laptop, 'You');
    await expectUsable(laptop, 'people-own');
    await press(laptop, 'Sign out my other devices');
    await press(laptop, 'Sign out my other devices');
    const tablet = await join(site, await shownLink(laptop));
    await find(phone, '.summary', 'You were signed out from another device');
    await expectDead(link);
    expect(await roles(tablet)).toEqual(['Mum: owner']);
    await Promise.all([phone, laptop, tablet].map((tab) => tab.close()));
  });

  test('a phone that is signed out with an unsent item shows its text', async () => {
    const phone = await founder(site);
    await underPeople(phone, 'My link');
    const laptop = await join(site, await shownLink(phone));
    await goTo(laptop, '/font.css');
    await site.withoutRelay(async () => {
      await phone.run(() => (list.add('1', 'Plumber on Friday'), page.app.saved()));
      await goTo(phone, '/font.css');
      await find(phone, 'pre');
    });
    await goTo(laptop, '/');
    await underPeople(laptop, 'Mum (you)', 'Sign out my other devices', 'Sign out my other devices');
    await shownLink(laptop);
    await goTo(phone, '/');
    await find(phone, '.summary', 'You were signed out from another device');
    await find(phone, '.note blockquote', 'Plumber on Friday');
    expect(await ids(phone)).toEqual(['milk']);
    await Promise.all([phone, laptop].map((tab) => tab.close()));
  });

  test('a clock that the relay refuses is named, until it is right again', async () => {
    const mum = await founder(site);
    await linkFor(mum, 'Kim');
    await site.withoutRelay(() => mum.load('{ const { now } = Date; Date.now = () => now() + 10 * 86_400_000; }'));
    await settled(mum, 'No connection: check the date');
    await find(mum, '.note', 'The clock of this device seems to be wrong');
    await mum.reload();
    await settled(mum, 'Nobody else is online');
    expect(await mum.run(() => page.app.status)).not.toHaveProperty('hasClockSkew');
    await mum.close();
  });

  test('a double click removes nobody, and a selection that ends on the backdrop closes no dialog', async () => {
    const mum = await founder(site);
    await linkFor(mum, 'Kim');
    await underPeople(mum, 'Kim', 'Remove');
    await mum.click(await find(mum, 'button.danger', 'Remove Kim'), { clickCount: 2 });
    const backdrop = { x: 1, y: 1 };
    await mum.click(await find(mum, 'dialog h2', 'Remove Kim'), { to: backdrop });
    expect(await roles(mum)).toEqual(['Kim: member', 'Mum: owner']);

    await mum.click(await find(mum, 'button.danger', 'Remove Kim'));
    await says(mum, 'Kim was removed');
    await mum.click(backdrop);
    await settled(mum);
    await mum.close();
  });

  test('a tab stops asking for a name once the user has given it in another', async () => {
    const first = await site.browser.open(site.url);
    await linkFor(first, 'Dad');
    await find(first, '.note', ASKS_NAME);
    const second = await site.browser.open(site.url);
    await press(second, 'Your name', '.note');
    await enter(second, 'dialog form input', 'Mum');
    await find(first, '.note', 'Save your own link');
    expect((await find(first, '.notes')).text).not.toContain(ASKS_NAME);
    await Promise.all([first.close(), second.close()]);
  });

  test('the check of the layout finds a word that breaks, and one that overflows', async () => {
    const tab = await site.browser.open(site.url, 'Stranger');
    await find(tab, '.detail', 'Were you invited?');
    await expectUsable(tab, 'people-empty');
    const style = "document.querySelector('hearsay-bar').shadowRoot.querySelector('.pill .main').style";
    await tab.load(`${style}.width = '44px'`);
    expect(await layoutFaults(tab, 10_000, 1)).toEqual(['Invite breaks']);
    await tab.load(`${style}.whiteSpace = 'nowrap'`);
    expect(await layoutFaults(tab, 10_000, 1)).toEqual(['Invite overflows']);
    await tab.close();
  });
});
