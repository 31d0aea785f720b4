/** examples/lend in a Chromium that calls itself an iPhone. No real one takes part. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode, type HearsayNode } from '../../src/index.ts';
import { expectAccessible } from '../tools/web/support.ts';
import { findChromium, type Tab } from './chromium.ts';
import { lendFiles } from './lend-files.ts';
import { enter, find, openSite, PHONE, press, type Site } from './shared-page.ts';

const IPHONE = `
  Object.defineProperty(navigator, 'userAgent', { value: 'iPhone Safari' });
  navigator.standalone = location.pathname === '/installed.html';
  navigator.storage.persist = async () => document.body.classList.add('persisted');`;

const chromium = await findChromium();

(chromium === undefined ? describe.skip : describe)('the page for lending on an iPhone', () => {
  let site: Site;
  let ann: HearsayNode;
  beforeAll(async () => {
    site = await openSite(chromium!);
    const files = await lendFiles(site.relay.url);
    const html = new TextDecoder()
      .decode(files.get('/'))
      .replace('<script', '<script src="iphone.js"></script><script');
    for (const [path, content] of files) site.files.set(path, content);
    site.files.set('/', html).set('/installed.html', html).set('/iphone.js', IPHONE).set('/service-worker.js', '');
    const own = { store: new MemoryLevel(), identity: createIdentity(), listen: false, direct: false } as const;
    ann = await createNode({ ...own, name: 'Ann', keepers: [site.relay.url], outbox: true });
  });
  afterAll(() => ann.close().finally(site.close));

  async function openInvite(name: string): Promise<Tab> {
    const tab = await site.browser.open(`${site.url}#from=Ann&${await ann.pals.invite()}`, name);
    await tab.emulate(PHONE);
    await find(tab, 'h1', 'Add Lend to your Home Screen');
    return tab;
  }

  test('Safari advises the Home Screen first, and its copy of the invite works there', async () => {
    const safari = await openInvite('Safari');
    await expectAccessible(safari);
    const { text: link } = await find(safari, 'input[readonly]');
    const app = await site.browser.open(`${site.url}installed.html`, 'Home Screen');
    await enter(app, 'input', 'Bob');
    await press(app, 'Friends', 'nav');
    await press(app, 'I have a link');
    await find(app, 'body:not(.persisted)');
    await enter(app, 'dialog input', link);
    await find(app, '.persisted:not(:has([aria-label="Home Screen"])) .entry', ann.name);
    expect(ann.pals.people()).toHaveLength(1);
  });

  test('a user with friends in Safari is sent to the backup', async () => {
    const safari = await openInvite('Cat');
    await press(safari, 'Stay in this browser');
    await enter(safari, 'input[required]', 'Cat');
    await press(safari, 'Become friends');
    await press(safari, 'Go to backups');
    await find(safari, 'button', 'Make a backup');
  });
});
