/**
 * Each button that can show "Not done yet", pressed while the relay is away, with a closed page and with a second tab.
 * Once the relay is back, the change is made or the bar says that it is not, and no note of a pending change stays.
 */
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import ts from 'typescript';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { callsOf, pathsIn, sources, stringsIn } from '../support/sources.ts';
import { pause, until } from '../support/until.ts';
import { findChromium, type Tab } from './chromium.ts';
import { add, founder, join, linkFor, openFamilySite, roles, says, settled, underPeople } from './family-page.ts';
import { find, press, serveFiles, type Site } from './shared-page.ts';

declare const page: SharedPage;
interface Root {
  querySelector(selector: string): Root & { readonly shadowRoot: Root; readonly textContent: string };
}
declare const document: Root;
declare const location: { href: string };

interface Row {
  /** Mum owns the group, Dad has joined, and Kim has a link. Kim joins after a takeover by Dad. */
  readonly by: 'Mum' | 'Dad' | 'Kim';
  press(tab: Tab): Promise<unknown>;
  /** Defaults to a change of the group's devices. */
  readonly role?: string;
  /** It needs the user, so only the page that began it can finish it. */
  readonly isAttended?: true;
}

const twice = (label: string): readonly string[] => [label, label];

/** By the function of the bar that makes the button. */
const BUTTONS: Readonly<Record<string, Row>> = {
  remove: { by: 'Mum', press: (tab) => underPeople(tab, 'Dad', 'Remove', 'Remove Dad') },
  endLink: { by: 'Mum', press: (tab) => underPeople(tab, 'Dad', ...twice('Turn off their link')) },
  replaceLink: { by: 'Mum', press: (tab) => underPeople(tab, 'Mum (you)', ...twice('Replace my link')) },
  endOtherDevices: { by: 'Mum', press: (tab) => underPeople(tab, 'Mum (you)', ...twice('Sign out my other devices')) },
  newLink: { by: 'Mum', press: (tab) => underPeople(tab, 'Kim', ...twice('New link')), isAttended: true },
  handOver: { by: 'Mum', press: (tab) => underPeople(tab, 'Dad', ...twice('Make Dad the owner')), role: 'Dad: owner' },
  takeOver: {
    by: 'Dad',
    press: (tab) => underPeople(tab, 'Mum', 'Mum has lost access', 'Become the owner'),
    role: 'Dad: owner',
  },
  proposalsSheet: {
    by: 'Kim',
    press: (tab) => press(tab, 'Read more and decide').then(() => press(tab, 'Make Dad the owner')),
    role: 'Dad: owner',
  },
  roleForm: {
    by: 'Mum',
    async press(tab) {
      await underPeople(tab, 'Dad');
      await find(tab, 'label', 'Can only read', 'click');
      await press(tab, 'Save');
    },
    role: 'Dad: reader',
  },
  leaveSheet: {
    by: 'Dad',
    async press(tab) {
      await underPeople(tab, 'Dad (you)', 'Leave the group');
      await says(tab, 'Leave for good?');
      await press(tab, 'Leave the group', '.panel');
    },
    isAttended: true,
  },
};

test('the table has each function of the bar that asks first, or says "Not done yet"', () => {
  const isPending = (statement: ts.Node): boolean =>
    stringsIn(statement).includes('notDoneYet') || callsOf([statement], 'askFirst').length > 0;
  const names = sources(...pathsIn('src/integrations/share/bar'))
    .flatMap(({ statements }) => statements.filter(isPending))
    .map((statement) => (ts.isFunctionDeclaration(statement) ? statement.name?.text : undefined));
  expect(names.sort()).toEqual([...Object.keys(BUTTONS), 'askFirst'].sort());
});

const chromium = await findChromium();
let site: Site;
const ends: (() => unknown)[] = [];

const goTo = (tab: Tab, url: string): Promise<void> => tab.run((to) => void (location.href = to), url);
const barOf = async (tab: Tab): Promise<string> => (await find(tab, '.bar')).text;
const devicesAt = (tab: Tab): Promise<string[]> =>
  tab.run(() => page.inGroup(({ people }) => people.flatMap(({ devices }) => devices)));

/** The row's user is in the browser's first profile, which a second tab shares, at an origin of its own. */
async function userOf({ by }: Row): Promise<{ readonly tab: Tab; readonly url: string }> {
  const host = await serveFiles(site.files);
  ends.push(host.close);
  const siteOf = (name: Row['by']): Site => ({
    ...site,
    url: host.url,
    browser: { ...site.browser, open: (url, person) => site.browser.open(url, name === by ? undefined : person) },
  });
  const mum = await founder(siteOf('Mum'));
  const [dads, kims] = [await linkFor(mum, 'Dad'), await linkFor(mum, 'Kim')];
  await mum.run(() => page.inGroup((group) => group.invite({ for: group.people.find(({ me }) => me)! })));
  const tabs: Partial<Record<Row['by'], Tab>> = { Mum: mum, Dad: await join(siteOf('Dad'), dads) };
  if (by === 'Kim') {
    tabs.Kim = await join(siteOf('Kim'), kims);
    await tabs.Dad?.run(() => page.inGroup((group) => group.takeOver()));
    await find(tabs.Kim, 'button', 'Read more and decide');
  }
  await underPeople(mum);
  await find(mum, '.person', 'DadOnline');
  await mum.press('Escape');
  const tab = tabs[by]!;
  for (const other of Object.values(tabs)) if (other !== tab) await other.close();
  ends.push(() => tab.close());
  return { tab, url: host.url };
}

/** Waits for the end of the pending note. */
async function fateAt(tab: Tab, row: Row, before: readonly string[]): Promise<'made' | 'given up'> {
  const isMade = async (): Promise<boolean> => {
    if (row.role !== undefined) return (await roles(tab)).includes(row.role);
    const devices = await devicesAt(tab);
    return before.some((device) => !devices.includes(device));
  };
  const isGivenUp = async (): Promise<boolean> => (await barOf(tab)).includes('under People was not made');
  await until(async () => (await isGivenUp()) || (await isMade()), pause);
  await until(async () => !(await barOf(tab)).includes('is not done yet'), pause);
  return (await isGivenUp()) ? 'given up' : 'made';
}

(chromium === undefined ? describe.skip : describe)('a change that is not done yet', () => {
  beforeAll(async () => {
    site = await openFamilySite(chromium!);
  });
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });
  afterAll(() => site.close());

  test.each(Object.entries(BUTTONS))('%s, with a closed page', async (_, row) => {
    const { tab, url } = await userOf(row);
    const before = await devicesAt(tab);
    await site.withoutRelay(async () => {
      await settled(tab, 'No connection');
      await row.press(tab);
      await says(tab, 'Not done yet');
      await goTo(tab, '/font.css');
      await find(tab, 'pre');
    });
    await goTo(tab, url);
    await find(tab, 'main li', 'milk');
    expect(await fateAt(tab, row, before)).toBe(row.isAttended ? 'given up' : 'made');
  });

  test.each(Object.entries(BUTTONS))('%s, with a second tab', async (_, row) => {
    const { tab, url } = await userOf(row);
    const before = await devicesAt(tab);
    const second = await site.browser.open(url);
    ends.push(() => second.close());
    await second.run(() => page.app.ready);
    await site.withoutRelay(async () => {
      await row.press(tab);
      await says(tab, 'Not done yet');
      await add(second, 'tea');
    });
    const outcome = (): Promise<string> =>
      tab.run(() => document.querySelector('hearsay-bar').shadowRoot.querySelector('dialog .outcome').textContent);
    await until(async () => !(await outcome()).startsWith('Not done yet'), pause);
    const hasFailed = /did not work|Try again/.test(await outcome());
    expect(hasFailed).toBe(row.isAttended === true);
    if (!hasFailed) expect(await fateAt(second, row, before)).toBe('made');
    for (const one of [second, tab]) await until(async () => !(await barOf(one)).includes('is not done yet'), pause);
  });

  test('only a group from a fresh start has hints about the earlier one', async () => {
    const { tab } = await userOf(BUTTONS['remove']!);
    const question = async (name: string): Promise<string> => {
      await underPeople(tab, name, 'Remove');
      await says(tab, `Remove ${name}`);
      const { text } = await find(tab, 'dialog .panel');
      await tab.press('Escape');
      return text;
    };
    expect(await question('Dad')).not.toContain('afresh');
    await tab.run(() => page.startAfresh());
    const link = await linkFor(tab, 'Gran');
    const gran = await join(site, link);
    await underPeople(gran, 'Gran (you)', 'Replace my link');
    await says(gran, 'After a fresh start');
    await gran.close();
  });
});
