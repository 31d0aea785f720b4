/** A chat under `tabNode` in Chromium, and a friend of its user in this process. */
import { afterAll, afterEach, describe } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import {
  createNode,
  handlers,
  withGossip,
  wsTransport,
  type AgentEvent,
  type HearsayNode,
  type TabGossipApp,
  type TabNode,
} from '../../../src/index.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { next } from '../../support/nodes.ts';
import { findChromium, openBrowser, type Tab } from '../../browser/chromium.ts';
import { bundle, serve } from '../../browser/web-server.ts';

const PAGE = `
  import * as rxjs from 'rxjs';
  import { configure, createNode, defineMarks, handlers, tabNode, withGossip } from 'hearsay';
  const chat = { send() {}, receive() {} };
  const marks = defineMarks({ line: { schema: String, repeat: true } });
  const wrap = (options) =>
    withGossip(handlers(chat, { line: { send: 'send', receive: 'receive' } }), { events: { line: String }, ...options });
  const FORMS = {
    handlers: () => wrap(),
    debounced: () => wrap({ outgoing: rxjs.debounceTime(3600000) }),
    delayed: () => wrap({ outgoing: rxjs.delay(3600000) }),
    noTarget: () => withGossip({}, { events: { line: String } }),
    marks: () => withGossip({}, { marks }),
    debouncedMarks: () => withGossip({}, { marks, outgoing: rxjs.debounceTime(3600000) }),
    opening: () => withGossip({ onInit: () => ((globalThis.inits += 1), configure({ tell: 'anybody' })) }, { marks }),
  };
  console.warn = (text) => printed.push(text);
  Object.assign(globalThis, { chat, createNode, rxjs, reports: [], printed: [], inits: 0, options: { name: 'Ann' } });
  globalThis.run = (dir, form, name = 'chat') => {
    globalThis.tab = tabNode({ dir, ...options });
    globalThis.app = tab.run(name, FORMS[form]());
    app.events$.subscribe(({ name, value, count }) => reports.push({ name, value, count }));
    return app.ready;
  };`;

export type Form = 'handlers' | 'debounced' | 'delayed' | 'noTarget' | 'marks' | 'debouncedMarks' | 'opening';

/** The globals of the page. */
export interface ChatPage {
  readonly chat: { send(text: string): void };
  readonly createNode: typeof createNode;
  readonly tab: TabNode;
  readonly app: TabGossipApp;
  readonly reports: Pick<AgentEvent, 'name' | 'value' | 'count'>[];
  readonly printed: string[];
  /** Those of the next node. */
  readonly options: object;
  readonly run: (dir: string, form: Form, name?: string) => Promise<void>;
}
declare const { tab, app, run, reports }: ChatPage;

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium));
const opened: (Tab | HearsayNode)[] = [];
let tests = 0;

afterEach(async () => {
  await Promise.all(opened.splice(0).map((one) => one.close()));
  tests += 1;
});
afterAll(async () => (server.close(), browser?.close()));

export const inChromium = chromium === undefined ? describe.skip : describe;
export const address = `http://127.0.0.1:${server.port}/`;
/** Each test has a node of its own. */
export const dir = (): string => `ann-${tests}`;

export async function openPage(): Promise<Tab> {
  const page = await browser!.open(address);
  opened.push(page);
  return page;
}

export function start(page: Tab, form: Form, name = 'chat'): Promise<void> {
  return page.run((...given) => run(...given), dir(), form, name);
}

/** A message that is `stranded` waits in the log. */
export function reportsOf(page: Tab): Promise<ChatPage['reports']> {
  return page.run(() => reports.filter(({ name }) => !['stranded', 'watch-refused', 'kicked'].includes(name)));
}

/** Bob becomes a friend of the page's user. */
export async function friendOf(page: Tab) {
  const own = { store: new MemoryLevel(), identity: createIdentity(), name: 'Bob', listen: 'ws://127.0.0.1:0' };
  const node = await createNode({ ...own, transports: [wsTransport({ origins: ['*'] })] });
  opened.push(node);
  const lines: string[] = [];
  const chat = { send: (_text: string): void => undefined, receive: (text: string) => void lines.push(text) };
  const runChat = () =>
    node.run(
      'chat',
      withGossip(handlers(chat, { line: { send: 'send', receive: 'receive' } }), { events: { line: String } }),
    );
  let running = await runChat();
  const invite = await node.pals.invite();
  await page.run((link) => tab.use(async ({ pals }) => void (await pals.redeem(link))), invite);
  const has = async (line: string): Promise<void> => {
    if (!lines.includes(line)) await next(running.received$, ({ data }) => data === line);
  };
  return {
    node,
    invite,
    chat,
    lines,
    has,
    leave: () => running.close(),
    comeBack: async () => void (running = await runChat()),
    /** Lines arrive in order, so one that is missing before a last one never comes. */
    async linesFrom(sender: Tab): Promise<string[]> {
      await sender.run(() => app.publish('line', 'last'));
      await has('last');
      return lines.slice(0, -1);
    },
  };
}
