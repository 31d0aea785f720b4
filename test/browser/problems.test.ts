/** The console and `explain()` in pages under `tabNode`. */
import { afterAll, expect, test } from '@jest/globals';
import type { TabGossipApp } from '../../src/index.ts';
import { findChromium, openBrowser, type Tab } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

const PAGE = `
  import { map } from 'rxjs';
  import { handlers, tabNode, withGossip } from 'hearsay';
  globalThis.printed = [];
  console.warn = (line) => printed.push(line);
  globalThis.chat = { say() {} };
  const outgoing = map((message) => (message.data === 'throw' ? message.missing.field : message));
  const target = handlers(chat, { line: { send: 'say' } });
  globalThis.app = tabNode({ dir: 'chat' }).run('chat', withGossip(target, { events: { line: (text) => text.trim() }, outgoing }));`;

declare const app: TabGossipApp;
declare const chat: { say(text: unknown): void };
declare const printed: string[];

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium));
afterAll(async () => (server.close(), browser?.close()));

async function open(): Promise<Tab> {
  const page = await browser!.open(`http://127.0.0.1:${server.port}/`);
  await page.run(() => app.ready);
  return page;
}

/** Runs in the page. */
async function makeMistakes() {
  for (const data of ['throw', 5, 'hi']) chat.say(data);
  // The holder also prints the mistakes that another tab has forwarded, so their order varies.
  return { text: await app.use((running) => running.explain()), printed: printed.toSorted().reverse() };
}

const inBrowser = chromium === undefined ? test.skip : test;

inBrowser('a tab prints each mistake once, however often the node moves, and explains its latest message', async () => {
  const tabs = [await open(), await open()];
  for (const tab of [...tabs, ...tabs])
    expect(await tab.run(makeMistakes)).toEqual({
      text: expect.stringMatching(/published here.*to fit the schema/s),
      printed: [expect.stringMatching(/outgoing` threw: .*\n {4}at /), expect.stringContaining('schema of `line`')],
    });
});
