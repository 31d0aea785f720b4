/** The journal in IndexedDB keeps a closed app's unsent lines through truncations, and counts those that do not fit. */
import { expect, test } from '@jest/globals';
import { createNode } from '../../src/index.ts';
import { newDir } from '../extensions/keepers/server/open/storage/embedded.ts';
import { next } from '../support/nodes.ts';
import { findChromium, openBrowser } from './chromium.ts';
import { talk, type page as inPage } from './page.ts';
import { bundle, serve } from './web-server.ts';

declare const page: typeof inPage;

const WINDOW = 2 ** 18;
const chromium = await findChromium();

(chromium === undefined ? test.skip : test)(
  'after a reload, a friend gets the lines that fit, in order, and the count of the rest',
  async () => {
    const browser = await openBrowser(chromium!);
    const server = await serve({
      '/page.js': await bundle("import { page } from './test/browser/page.ts'; globalThis.page = page;"),
    });
    const friend = await createNode({ dir: newDir(), listen: 'ws://127.0.0.1:0', direct: false });
    try {
      const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
      const start = () =>
        tab.run((bytes) => page.start({ dir: 'ann', direct: false, limits: { maxPayloadWindowBytes: bytes } }), WINDOW);
      const small = Array.from({ length: 70 }, (_, at) => `${at}`.padEnd(at % 2 === 0 ? 100 : 0));
      await start();
      await tab.run((link) => page.redeem(link), await friend.pals.invite());
      for (const line of ['too large to copy'.padEnd(WINDOW / 8), ...small])
        await tab.run((text) => page.say(text), line);
      await tab.run((bytes) => page.saveDrafts(bytes), 12 * WINDOW);
      await tab.reload();

      const app = await friend.run('talk', talk);
      const counts: unknown[] = [];
      app.events$.subscribe(({ name, count }) => name === 'missed' && counts.push(count));
      const last = next(app.received$, ({ data }) => data === 'last');
      await start();
      await tab.run(() => page.say('last'));
      await last;
      expect([app.peek('/'), counts]).toEqual([[...small, 'last'], [1]]);
    } finally {
      await friend.close();
      await browser.close();
      server.close();
    }
  },
);
