/**
 * Each button that can show "Not done yet", pressed while the relay is away, in a page that then closes. Once the relay
 * is back, the change is made or the bar says that it is not, and no note of a pending change stays.
 */
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import ts from 'typescript';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { firstOrFurther } from '../support/nightly.ts';
import { callsOf, pathsIn, sources, stringsIn } from '../support/sources.ts';
import { findChromium, type Tab } from './chromium.ts';
import { join, linkFor, openFamilySite, says, settled, underPeople } from './family-page.ts';
import { BUTTONS, devicesAt, fateAt, userOf } from './pending-changes.ts';
import { find, type Site } from './shared-page.ts';

declare const page: SharedPage;
declare const location: { href: string };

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

(chromium === undefined ? describe.skip : describe)('a change that is not done yet', () => {
  beforeAll(async () => {
    site = await openFamilySite(chromium!);
  });
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });
  afterAll(() => site.close());

  test.each(firstOrFurther(Object.entries(BUTTONS)))('%s, with a closed page', async (_, row) => {
    const { tab, url } = await userOf(site, ends, row);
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

  test('only a group from a fresh start has hints about the earlier one', async () => {
    const { tab } = await userOf(site, ends, BUTTONS['remove']!);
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
