/** Only the leaving of a page that has gone is given up, whichever tab has the node. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { pause, until } from '../support/until.ts';
import { findChromium } from './chromium.ts';
import { add, openFamilySite, says, underPeople } from './family-page.ts';
import { barOf, BUTTONS, userOf } from './pending-changes.ts';
import { press, type Site } from './shared-page.ts';

declare const page: SharedPage;
declare const localStorage: object;

const chromium = await findChromium();
let site: Site;
const ends: (() => unknown)[] = [];

(chromium === undefined ? describe.skip : describe)('the tab with the node', () => {
  beforeAll(async () => void (site = await openFamilySite(chromium!)));
  afterAll(async () => {
    for (const end of ends.reverse()) await end();
    await site.close();
  });

  test('denies a leaving only once the tab that runs it has closed', async () => {
    const { tab, url } = await userOf(site, ends, BUTTONS['leaveSheet']!);
    const second = await site.browser.open(url);
    await second.run(() => page.app.ready);
    await underPeople(tab, 'Dad (you)', 'Leave the group');
    await says(tab, 'Leave for good?');
    // The leaving waits for a node that the first tab cannot ask for.
    await tab.run(() => void (BroadcastChannel.prototype.postMessage = () => undefined));
    await second.run(() => page.tab.use(() => undefined));
    await press(tab, 'Leave the group', '.panel');
    const isDenied = async (): Promise<boolean> => (await barOf(second)).includes('was not made');
    const isNoted = (): Promise<boolean> => second.run(() => JSON.stringify(localStorage).includes('leave'));
    await until(async () => (await isNoted()) || isDenied(), pause);
    await add(second, 'tea');
    await second.run(() => page.app.saved().then(() => page.inGroup(() => undefined)));
    expect([await isNoted(), await isDenied()]).toEqual([true, false]);
    await tab.close();
    await until(async () => (await add(second, 'jam'), isDenied()), pause);
  });
});
