/** A page of `hearsay/gossip` in Chromium, and friends of its user in this process. */
import { afterAll, afterEach, describe } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import {
  createIdentity,
  createNode,
  handlers,
  withGossip,
  wsTransport,
  type AgentEvent,
  type HearsayNode,
  type TabGossipApp,
  type TabNode,
} from '../../../src/gossip.ts';
import { findChromium, openBrowser, type Tab } from '../../browser/chromium.ts';
import { bundle, serve } from '../../browser/web-server.ts';
import { pause, until } from '../../support/until.ts';

const PAGE = `
  import { debounceTime, delay } from 'rxjs';
  import { defineMarks, handlers, save, tabNode, withGossip } from 'hearsay/gossip';
  const chat = {
    say() {},
    whisper() {},
    echo: (text) => (heard.push(text), text + '!'),
    onLine(text, { by, id }) {
      heard.push(text);
      senders.push({ by, id });
      if (text === 'ping') chat.say('pong');
    },
  };
  const OUTGOING = { debounced: () => debounceTime(3600000), delayed: () => delay(3600000), prompt: () => (all$) => all$ };
  const eventsApp = ({ outgoing, durable, isHandlerless, isShouting, isRoom }) => {
    const routes = { line: { send: 'say', receive: 'onLine' }, note: { send: 'whisper' } };
    const schema = isShouting ? (text) => { if (!text.endsWith('!')) throw new Error('Too soft.'); return text; } : String;
    const events = { line: { schema, signed: true }, note: { schema: String, audience: () => ({ to: [{ person: state.reader }] }) } };
    if (isRoom) {
      routes.echo = { receive: 'echo' };
      events.echo = { schema: String, reply: String };
    }
    return withGossip(isHandlerless ? {} : handlers(chat, routes), { events, durable, presence: isRoom && String, outgoing: OUTGOING[outgoing]?.() });
  };
  const marks = defineMarks({ line: { schema: String, repeat: true, signed: true } });
  const agent = {
    onPoke: ({ data }, { saved }) => [save('pokes', (saved.get('pokes') ?? 0) + 1), marks.invent('line', data)],
    onPeek: (_path, { saved }) => saved.get('pokes'),
  };
  let opens = 0, open = 0;
  const isStore = (name) => name.startsWith('hearsay/');
  const [{ open: openDatabase }, { close }] = [IDBFactory.prototype, IDBDatabase.prototype];
  IDBFactory.prototype.open = function (name, ...rest) { opens += isStore(name); open += isStore(name); return openDatabase.call(this, name, ...rest); };
  IDBDatabase.prototype.close = function () { open -= isStore(this.name); close.call(this); };
  console.warn = (text) => printed.push(text);
  Object.assign(globalThis, { chat, heard: [], lists: [], senders: [], reports: [], printed: [], state: {}, opens: () => opens, hasNode: () => open > 0 });
  globalThis.run = (dir, setup = {}) => {
    globalThis.tab = tabNode({ dir });
    if (setup.hasNoApp) return;
    const wrapped = setup.isAgent ? withGossip(agent, { marks, outgoing: OUTGOING[setup.outgoing]?.() }) : eventsApp(setup);
    globalThis.app = tab.run(setup.name ?? 'chat', wrapped, { everyTab: setup.everyTab });
    if (setup.isRoom) (globalThis.room = app).members$.subscribe(({ all }) => lists.push(all.map(({ value }) => value).join()));
    if (setup.isHandlerless) app.received$.subscribe(({ data }) => heard.push(data));
    app.events$.subscribe(({ name, count, error }) => reports.push({ name, count, code: error?.code }));
    return app.ready;
  };`;

export interface Setup {
  readonly name?: string;
  readonly outgoing?: 'debounced' | 'delayed' | 'prompt';
  readonly durable?: boolean;
  readonly everyTab?: boolean;
  readonly isHandlerless?: boolean;
  /** Another version of the app, with a stricter schema. */
  readonly isShouting?: boolean;
  /** With `presence` and a request. */
  readonly isRoom?: boolean;
  readonly isAgent?: boolean;
  readonly hasNoApp?: boolean;
}

/** The globals of the page. */
export interface RoomPage {
  readonly chat: Record<'say' | 'whisper', (text: string) => void>;
  readonly tab: TabNode;
  readonly app: TabGossipApp;
  readonly room: TabGossipApp<Awaited<ReturnType<typeof friendOf>>['app']>;
  /** The values of all members, at each emission of `members$`. */
  readonly lists: string[];
  readonly heard: string[];
  readonly senders: { by: string; id: string }[];
  readonly reports: (Pick<AgentEvent, 'name' | 'count'> & { code?: string })[];
  readonly printed: string[];
  /** The `audience` of a note reads it. */
  readonly state: { reader?: string };
  /** How often the page has opened a node. */
  readonly opens: () => number;
  readonly hasNode: () => boolean;
  readonly run: (dir: string, setup?: Setup) => Promise<void>;
}
declare const tab: TabNode;
declare const app: TabGossipApp;
declare const run: (dir: string, setup: Setup) => Promise<void>;
declare const reports: RoomPage['reports'];

const chromium = await findChromium(false, true);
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
export const dir = (): string => `ann-${tests}`;
export const start = (page: Tab, setup: Setup = {}): Promise<void> =>
  page.run((...given) => run(...given), dir(), setup);
export const holds = (page: Tab, condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(() => page.run(condition), pause);

/** Each page has a window of its own, and is visible, unless `isTab`. */
export async function open(setup: Setup = {}, isTab = false): Promise<Tab> {
  const url = `http://127.0.0.1:${server.port}/`;
  const page = await ((isTab ? undefined : browser!.openWindow?.(url)) ?? browser!.open(url));
  opened.push(page);
  await start(page, setup);
  return page;
}

/** A message that is `stranded` waits in the log. */
export function reportsOf(page: Tab): Promise<RoomPage['reports']> {
  return page.run(() => reports.filter(({ name }) => !['stranded', 'watch-refused', 'kicked'].includes(name)));
}

export async function friendOf(page: Tab) {
  const own = { store: new MemoryLevel(), identity: createIdentity(), listen: 'ws://127.0.0.1:0' };
  const node = await createNode({ ...own, transports: [wsTransport({ origins: ['*'] })] });
  opened.push(node);
  const [lines, asked, members] = [[] as string[], [] as string[], { all: [] as string[] }];
  const bob = {
    hear: (text: string): void => void lines.push(text),
    echo(text: string): string | Promise<string> {
      asked.push(text);
      if (text === 'fail') throw new Error('No.');
      return text === 'never' ? new Promise(() => undefined) : `${text}!`;
    },
  };
  const target = handlers(bob, { line: { receive: 'hear' }, note: { receive: 'hear' }, echo: { receive: 'echo' } });
  const events = {
    line: { schema: String, signed: true },
    note: String,
    echo: { schema: String, reply: String },
  } as const;
  const running = await node.run('chat', withGossip(target, { events, presence: String }));
  running.members$.subscribe(({ all }) => (members.all = all.map(({ value }) => value)));
  await page.run((link) => tab.use(async ({ pals }) => void (await pals.redeem(link))), await node.pals.invite());
  const has = (line: string): Promise<void> => until(() => lines.includes(line), pause);
  return {
    id: node.id,
    app: running,
    asked,
    members,
    lines,
    has,
    say: (line: string) => running.publish('line', line),
    /** Lines arrive in order, so one that is missing before a last one never comes. */
    async linesFrom(sender: Tab): Promise<string[]> {
      await sender.run(() => app.publish('line', 'last'));
      await has('last');
      return lines.slice(0, -1);
    },
  };
}
