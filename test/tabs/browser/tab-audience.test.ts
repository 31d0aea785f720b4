/** Events with an `audience` under `tabNode`, with two friends in Node. */
import { EventEmitter } from 'node:events';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createNode, withGossip, wsTransport, type HearsayNode, type TabNode } from '../../../src/index.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { pause, until } from '../../support/until.ts';
import { findChromium, openBrowser, type Tab } from '../../browser/chromium.ts';
import { bundle, serve } from '../../browser/web-server.ts';

interface Version {
  readonly hasAudience: boolean;
  readonly durable?: boolean;
}

const PAGE = `
  import { filter, firstValueFrom } from 'rxjs';
  import { handlers, tabNode, withGossip } from 'hearsay';
  const chat = { say() {}, whisper() {} };
  Object.assign(globalThis, { chat, events: [] });
  globalThis.start = (dir, { hasAudience, durable = true }) => {
    const note = { schema: Object, notify: true, ...(hasAudience && { audience: ({ to }) => ({ to: [{ person: to }] }) }) };
    const target = handlers(chat, { line: { send: 'say' }, note: { send: 'whisper' } });
    globalThis.tab = tabNode({ dir });
    const app = tab.run('chat', withGossip(target, { events: { line: String, note }, durable }));
    app.events$.subscribe(({ name, value }) => events.push({ name, value }));
    globalThis.online = (count) => firstValueFrom(app.status$.pipe(filter(({ online }) => online.length === count))).then(() => {});
    return app.ready.then(() => {});
  };`;
declare const tab: TabNode;
declare const chat: { say(text: string): void; whisper(note: { to: string; text: string }): void };
declare const events: unknown[];
declare const start: (dir: string, version: Version) => Promise<void>;
declare const online: (count: number) => Promise<void>;
declare const navigator: { readonly locks: object };
declare const dispatchEvent: (event: Event) => void;

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium));
const opened: (Tab | HearsayNode)[] = [];
const check = chromium === undefined ? test.skip : test;
let dirs = 0;

afterEach(async () => {
  await Promise.all(opened.splice(0).map((one) => one.close()));
  dirs += 1;
});
afterAll(async () => (server.close(), browser?.close()));

async function open(version: Version): Promise<Tab> {
  const page = await browser!.open(`http://127.0.0.1:${server.port}/`);
  opened.push(page);
  await page.run((...given) => start(...given), `bot-${dirs}`, version);
  return page;
}

async function friendOf(page: Tab) {
  const own = { store: new MemoryLevel(), identity: createIdentity(), transports: [wsTransport({ origins: ['*'] })] };
  const node = await createNode({ ...own, listen: 'ws://127.0.0.1:0' });
  opened.push(node);
  const got: string[] = [];
  const emitter = new EventEmitter()
    .on('line', (text: string) => got.push(text))
    .on('note', ({ text }: { text: string }) => got.push(text));
  await node.run('chat', withGossip(emitter, { events: { line: String, note: Object } }));
  await page.run((link) => tab.use(async (ours) => void (await ours.pals.redeem(link))), await node.pals.invite());
  return { id: node.id, got };
}

check.each([true, false])('only the reader gets a note, in order with the lines, with durable: %s', async (durable) => {
  const version = { hasAudience: true, durable };
  const [first, second] = [await open(version), await open(version)];
  const [ann, cat] = [await friendOf(second), await friendOf(second)];
  await second.run(() => online(2));
  // Without a backlog, a note needs the links that the tab with the node has.
  await (durable ? first : second).run(
    (to) => void (chat.say('first'), chat.whisper({ to, text: 'secret' }), chat.say('last')),
    ann.id,
  );
  await until(() => ann.got.includes('last') && cat.got.includes('last'), pause);
  expect([ann.got, cat.got]).toEqual([
    ['first', 'secret', 'last'],
    ['first', 'last'],
  ]);
});

check.each([true, false])("a closed tab's note is sent only by a tab that has the option: %s", async (hasAudience) => {
  const closing = await open({ hasAudience: true });
  const holder = await open({ hasAudience });
  const [ann, cat] = [await friendOf(holder), await friendOf(holder)];
  await closing.run((to) => {
    // The page gets no turn in which it could take the node.
    Object.assign(navigator.locks, { request: () => new Promise(() => undefined) });
    chat.whisper({ to, text: 'secret' });
    chat.say('last');
    dispatchEvent(new Event('pagehide'));
  }, ann.id);
  await opened.shift()?.close();
  await until(() => ann.got.includes('last') && cat.got.includes('last'), pause);
  expect([ann.got, cat.got]).toEqual([hasAudience ? ['secret', 'last'] : ['last'], ['last']]);
  const handedBack = {
    name: 'actions-dropped',
    value: [{ method: 'publish', args: ['note', { to: ann.id, text: 'secret' }] }],
  };
  expect(await holder.run(() => events)).toEqual(hasAudience ? [] : [handedBack]);
});
