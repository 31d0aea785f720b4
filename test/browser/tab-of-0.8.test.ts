/** After a deployment, a tab of release 0.8 stays open beside a new one. */
import { expect, test } from '@jest/globals';
import { once } from '../support/once.ts';
import { EIGHTH, unpack } from '../support/version.ts';
import { findChromium, openBrowser } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

const PAGE = `
  import { defineMarks, tabNode, withGossip } from 'hearsay';
  const marks = defineMarks({ note: { schema: (data) => data, key: 'id', ttlMs: 86400000 } });
  const app = tabNode({ dir: 'notes' }).run('notes', withGossip({}, { marks }));
  globalThis.note = (id) => app.publish('note', { id }).then(() => undefined);
  globalThis.shown = (count) => new Promise((end) => app.items$('note').subscribe((all) => all.length === count && end()));
  globalThis.hide = () => void Object.defineProperty(document, 'hidden', { value: true });
  const channel = new BroadcastChannel('hearsay-tabs/notes');
  globalThis.offered = () => new Promise((end) => (channel.onmessage = ({ data }) => data.isSpare && end()));`;
declare const note: (id: string) => Promise<void>;
declare const shown: (count: number) => Promise<void>;
declare const hide: () => void;
declare const offered: () => Promise<void>;

const chromium = await findChromium();

(chromium === undefined ? test.skip : test)('it ignores the offer of a hidden tab, and shares the node', async () => {
  const folder = await once('sources-of-0.8', (into) => unpack(EIGHTH, into, 'config', 'tsconfig.json'));
  const scripts = { '/page.js': await bundle(PAGE, `${folder}/`), '/favicon.ico': '' };
  const [browser, server] = [await openBrowser(chromium!), await serve(scripts)];
  try {
    const old = await browser.open(`http://127.0.0.1:${server.port}/`);
    await old.run(() => note('first'));
    scripts['/page.js'] = await bundle(PAGE);
    const fresh = await browser.open(`http://127.0.0.1:${server.port}/`);
    await fresh.run(() => note('second').then(hide));
    await old.run(() => offered().then(() => note('third')));
    for (const tab of [old, fresh]) await tab.run(() => shown(3));
    expect([...old.complaints, ...fresh.complaints]).toEqual([]);
  } finally {
    server.close();
    await browser.close();
  }
});
