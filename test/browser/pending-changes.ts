/** Each button of the bar that can show "Not done yet", with a family in which a user can press it. */
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { pause, until } from '../support/until.ts';
import type { Tab } from './chromium.ts';
import { founder, join, linkFor, roles, says, underPeople } from './family-page.ts';
import { find, press, serveFiles, type Site } from './shared-page.ts';

declare const page: SharedPage;

export interface Row {
  /** Mum owns the group, Dad has joined, and Kim has a link. Kim joins after a takeover by Dad. */
  readonly by: 'Mum' | 'Dad' | 'Kim';
  /** Kim has joined too, and is away. */
  readonly hasKim?: true;
  press(tab: Tab): Promise<unknown>;
  /** Defaults to a change of the group's devices. */
  readonly role?: string;
  /** The dialog's outcome after a success, unless that is empty. */
  readonly success?: string;
  /** It needs the user, so only the page that began it can finish it. */
  readonly isAttended?: true;
}

const twice = (label: string): readonly string[] => [label, label];

async function makeDadAReader(tab: Tab): Promise<void> {
  await underPeople(tab, 'Dad');
  await find(tab, 'label', 'Can only read', 'click');
  await press(tab, 'Save');
}

/** By the function of the bar that makes the button. */
export const BUTTONS: Readonly<Record<string, Row>> = {
  remove: { by: 'Mum', press: (tab) => underPeople(tab, 'Dad', 'Remove', 'Remove Dad') },
  endLink: { by: 'Mum', press: (tab) => underPeople(tab, 'Dad', ...twice('Turn off their link')) },
  replaceLink: {
    by: 'Mum',
    press: (tab) => underPeople(tab, 'Mum (you)', ...twice('Replace my link')),
    success: 'Your earlier links no longer work.',
  },
  endOtherDevices: {
    by: 'Mum',
    press: (tab) => underPeople(tab, 'Mum (you)', ...twice('Sign out my other devices')),
    success: 'Your other devices are signed out.',
  },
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
  roleForm: { by: 'Mum', press: makeDadAReader, role: 'Dad: reader', success: 'Saved' },
  makeOrAsk: {
    by: 'Mum',
    hasKim: true,
    async press(tab) {
      await makeDadAReader(tab);
      await says(tab, 'Not everybody is here');
      await press(tab, 'Do it anyway');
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

export const barOf = async (tab: Tab): Promise<string> => (await find(tab, '.bar')).text;
export const devicesAt = (tab: Tab): Promise<string[]> =>
  tab.run(() => page.inGroup(({ people }) => people.flatMap(({ devices }) => devices)));

/**
 * The row's user is in the browser's first profile, which a second tab shares, at an origin of its own.
 * @param ends gets the steps of the clean-up
 */
export async function userOf(
  site: Site,
  ends: (() => unknown)[],
  { by, hasKim }: Row,
): Promise<{ readonly tab: Tab; readonly url: string }> {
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
  if (by === 'Kim' || hasKim) tabs.Kim = await join(siteOf('Kim'), kims);
  if (by === 'Kim') {
    await tabs.Dad?.run(() => page.inGroup((group) => group.takeOver()));
    await find(tabs.Kim!, 'button', 'Read more and decide');
  }
  await underPeople(mum);
  await find(mum, '.person', 'DadOnline');
  if (hasKim) await find(mum, '.person', 'KimOnline');
  await mum.press('Escape');
  const tab = tabs[by]!;
  for (const other of Object.values(tabs)) if (other !== tab) await other.close();
  ends.push(() => tab.close());
  return { tab, url: host.url };
}

/** Waits for the end of the pending note. */
export async function fateAt(tab: Tab, row: Row, before: readonly string[]): Promise<'made' | 'given up'> {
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
