/**
 * Each public method of a group and of `node.me` runs on IndexedDB. The last test fails for one that no story
 * calls.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findChromium, type Tab } from './chromium.ts';
import type { stories } from './group-methods-page.ts';
import { openSite, type Site } from './shared-page.ts';
import { bundle } from './web-server.ts';

const PAGE = `import { tell } from './test/browser/group-methods-page.ts'; globalThis.tell = tell;`;
declare const tell: (story: string, relay: string) => Promise<unknown>;

const chromium = await findChromium();
let site: Site;
let tab: Tab;

(chromium === undefined ? describe.skip : describe)('in a browser', () => {
  beforeAll(async () => {
    site = await openSite(chromium!);
    site.files.set('/', '<!doctype html><script type="module" src="/page.js"></script>');
    site.files.set('/page.js', await bundle(PAGE));
    tab = await site.browser.open(site.url);
  });
  afterAll(() => site.close());

  test.each<[string, keyof typeof stories, unknown]>([
    [
      'a group is written, reopened, moved and left',
      'alone',
      { hasOlder: true, history: ['first', 'three', 'four'], places: [2, 0], moved: 'map', groups: ['next'], left: [] },
    ],
    ['a group at its quota opens again with all its messages', 'full', { textMib: 31, missing: 0, next: 'chat-full' }],
    ['two members share a file, a status and a replica', 'together', { file: 'photo', unread: 0, muted: [] }],
    [
      'roles and the owner change',
      'roles',
      { promoted: ['Ann owner', 'Bob admin'], followed: 'Ann owner', left: ['Ann owner'] },
    ],
    ['a device and a backup come and go', 'devices', { devices: 1, restored: ['saved'], backups: [] }],
    ['two nodes open one link in the same moment', 'oneLinkTwice', [['milk'], ['milk']]],
    ['every method has run by now', 'unusedMethods', []],
  ])('%s', async (_, story, effects) => {
    expect(await tab.run((...given) => tell(...given), story, site.relay.url)).toEqual(effects);
  });
});
