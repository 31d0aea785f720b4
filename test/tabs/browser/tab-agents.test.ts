/** `tabNode` with `events` and `marks`, in several tabs of one Chromium profile, with a friend in Node. */
import { EventEmitter } from 'node:events';
import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { Observable } from 'rxjs';
import {
  createNode,
  defineMarks,
  withGossip,
  wsTransport,
  type HearsayNode,
  type TabGossipApp,
  type TabNode,
} from '../../../src/index.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { next } from '../../support/nodes.ts';
import { findChromium, openBrowser, type Tab } from '../../browser/chromium.ts';
import { bundle, serve } from '../../browser/web-server.ts';

type Form = 'emitter' | 'handlers' | 'buffered' | 'group' | 'marks';

const PAGE = `
  import { EventEmitter } from 'events';
  import { buffer, filter, firstValueFrom, interval, mergeAll, NEVER, map } from 'rxjs';
  import { defineMarks, handlers, tabNode, withGossip } from 'hearsay';
  const emitter = new EventEmitter().on('line', (text) => text.startsWith('bob') && heard.push(text));
  const chat = { send() {}, receive: (text) => void heard.push(text) };
  const events = { line: String };
  const marks = defineMarks({ line: String, offer: { schema: Object, key: 'id', ttlMs: 86400000 } });
  const held = (messages$) => messages$.pipe(buffer(NEVER), mergeAll());
  const FORMS = {
    emitter: () => withGossip(emitter, { events }),
    group: () => withGossip(emitter, { events }),
    buffered: () => withGossip(emitter, { events, outgoing: held, incoming: held }),
    handlers: () => withGossip(handlers(chat, { line: { send: 'send', receive: 'receive' } }), { events }),
    marks: () => withGossip({ onAgent: (wire, sign) => void (marks.heard(wire, sign) && heard.push(sign.data)) }, { marks }),
  };
  Object.assign(globalThis, { heard: [], problems: [], tabNode });
  globalThis.start = (dir, form) => {
    globalThis.tab = tabNode({ dir, name: 'Ann' });
    globalThis.app = tab.run('chat', FORMS[form](), form === 'group' ? { in: 'trip' } : {});
    globalThis.say = (text) => void (form === 'handlers' ? chat.send(text) : form === 'marks' ? app.publish('line', text) : emitter.emit('line', text));
    // A close may come before a friend's acknowledgement, and the message then waits for the next run.
    const waits = (name, value) => name === 'stranded' && value.startsWith('closed');
    app.events$.subscribe(({ name, value, error }) => waits(name, value) || problems.push(name + ' ' + error?.message));
  };
  globalThis.when = (values$, holds) => firstValueFrom(values$.pipe(filter(holds)));
  globalThis.hears = (count) => when(interval(10).pipe(map(() => heard)), ({ length }) => length >= count);`;
declare const [tab, app, heard, problems]: [TabNode, TabGossipApp, string[], string[]];
declare const tabNode: (options: { readonly dir: string }) => TabNode;
declare const start: (dir: string, form: Form) => void;
declare const say: (text: string) => void;
declare const when: <T>(values$: Observable<T>, holds: (value: T) => boolean) => Promise<T>;
declare const hears: (count: number) => Promise<string[]>;
declare const IDBFactory: { readonly prototype: { open: unknown } };

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium));
const opened: (Tab | HearsayNode)[] = [];
let dirs = 0;

afterEach(async () => {
  await Promise.all(opened.splice(0).map((one) => one.close()));
  dirs += 1;
});
afterAll(async () => (server.close(), browser?.close()));

async function blank(): Promise<Tab> {
  const page = await browser!.open(`http://127.0.0.1:${server.port}/`);
  opened.push(page);
  return page;
}

async function open(form: Form): Promise<Tab> {
  const page = await blank();
  await page.run((...given) => (start(...given), app.ready), `ann-${dirs}`, form);
  return page;
}

/** Bob becomes a friend of the page's user. */
async function friendOf(page: Tab, form: Form) {
  const transports = [wsTransport({ origins: ['*'] })];
  const own = { store: new MemoryLevel(), identity: createIdentity(), name: 'Bob' };
  const node = await createNode({ ...own, listen: 'ws://127.0.0.1:0', transports });
  opened.push(node);
  const marks = defineMarks({ line: String, offer: { schema: Object, key: 'id', ttlMs: 86_400_000 } });
  const agent =
    form === 'marks' ? withGossip({}, { marks }) : withGossip(new EventEmitter(), { events: { line: String } });
  const group = form === 'group' ? await node.group('trip') : undefined;
  const running = (await node.run('chat', agent, group && { in: group })) as unknown as TabGossipApp;
  const lines: unknown[] = [];
  running.received$.subscribe(({ data }) => lines.push(data));
  const join = (link: string, as: string | null): Promise<void> =>
    tab.use(async (ours) => void (await (as ? ours.accept(link, { as, bring: true }) : ours.pals.redeem(link))));
  await page.run(join, await (group ?? node.pals).invite(), group?.name ?? null);
  const has = async (last: string): Promise<unknown[]> => {
    if (!lines.includes(last)) await next(running.received$, ({ data }) => data === last);
    return lines;
  };
  return { node, app: running, has };
}

const take = (page: Tab): Promise<void> => page.run(() => tab.use(() => undefined));
const suite = chromium === undefined ? describe.skip : describe;

suite.each(['emitter', 'handlers', 'group', 'marks'] as const)('the form %s', (form) => {
  test('every tab sends, and each message of a friend reaches the handler of one tab', async () => {
    const [first, second] = [await open(form), await open(form)];
    const bob = await friendOf(second, form);
    await bob.app.publish('line', 'bob 1');
    await second.run(() => hears(1));
    const { online } = await first.run(() => when(app.status$, (status) => status.online.length > 0));
    expect(online.map(({ name }) => name)).toEqual(['Bob']);

    expect(await first.run(() => (say('from the first'), app.status.unconfirmed))).toBe(1);
    expect(await bob.has('from the first')).toEqual(['from the first']);
    await bob.app.publish('line', 'bob 2');
    expect([await second.run(() => hears(2)), await first.run(() => heard)]).toEqual([['bob 1', 'bob 2'], []]);
    await take(first);
    await bob.app.publish('line', 'bob 3');
    expect([await first.run(() => hears(1)), await second.run(() => heard.length)]).toEqual([['bob 3'], 2]);
    await second.run(() => when(app.status$, ({ unconfirmed }) => unconfirmed === 0));
    expect([await first.run(() => problems), await second.run(() => problems)]).toEqual([[], []]);
  });

  test('no message is lost, repeated or overtaken while two tabs take the node from each other', async () => {
    const pages = [await open(form), await open(form)];
    const bob = await friendOf(pages[0]!, form);
    const burst = async (name: string): Promise<void> => {
      for (let at = 0; at < 150; at += 1) {
        if (at % 40 === (name === 'a' ? 10 : 30)) void tab.use(() => undefined);
        await new Promise((end) => setTimeout(end, 0, say(`${name}${at}`)));
      }
    };
    await Promise.all(pages.map((page, at) => page.run(burst, 'ab'[at]!)));
    await bob.has('a149');
    const lines = (await bob.has('b149')) as string[];
    for (const name of 'ab')
      expect(lines.filter((line) => line.startsWith(name))).toEqual(Array.from({ length: 150 }, (_, at) => name + at));
  });
});

suite('an app with `events`', () => {
  test('events before the start leave, also after a failed start', async () => {
    const first = await open('handlers');
    const bob = await friendOf(first, 'handlers');
    await first.close();
    const page = await blank();
    const early = async (dir: string): Promise<number> => {
      const { open: sound } = IDBFactory.prototype;
      IDBFactory.prototype.open = () => {
        throw new DOMException('Connection to Indexed Database server lost.', 'UnknownError');
      };
      start(dir, 'handlers');
      say('early');
      await when(app.events$, ({ name }) => name === 'failed');
      IDBFactory.prototype.open = sound;
      return app.status.unconfirmed;
    };
    expect(await page.run(early, `ann-${dirs}`)).toBe(1);
    expect(await bob.has('early')).toEqual(['early']);
  });

  test('operators give up what they hold at a hand-over, in both directions', async () => {
    const [first, second] = [await open('buffered'), await open('buffered')];
    const bob = await friendOf(second, 'buffered');
    await first.run(() => say('held without the node'));
    await second.run(() => say('held with the node'));
    await bob.app.publish('line', 'bob 1');
    await next(bob.app.status$, ({ unconfirmed }) => unconfirmed === 0);
    await take(first);
    expect(await second.run(() => hears(1))).toEqual(['bob 1']);
    await second.run(() => (say('after the hand-over'), app.close()));
    await take(first);
    expect(await bob.has('after the hand-over')).toEqual([
      'held with the node',
      'held without the node',
      'after the hand-over',
    ]);
  });

  test('running it again, as a hot reload does, shares each event once', async () => {
    const page = await open('handlers');
    const bob = await friendOf(page, 'handlers');
    await page.run((dir) => (say('before'), start(dir, 'handlers'), app.ready), `ann-${dirs}`);
    await page.run(() => say('after'));
    expect([await bob.has('after'), await page.run(() => problems)]).toEqual([['before', 'after'], []]);
  });
});

suite('an app with `marks`', () => {
  test('every tab changes and shows the config and the friends, and a wrong call is refused', async () => {
    const [first, second] = [await open('marks'), await open('marks')];
    const bob = await friendOf(second, 'marks');
    await first.run(() => app.configure({ hops: 3 }));
    await first.run((id) => tab.use((node) => node.pals.meet(id, ['family'])), bob.node.id);
    expect(await second.run(() => when(app.config$, ({ hops }) => hops === 3))).toMatchObject({ tell: 'mutuals' });
    const people = await second.run(() => when(tab.people$, ([friend]) => friend?.lists.length === 1));
    expect(people).toMatchObject([{ id: bob.node.id, lists: ['family'] }]);
    const codeOf = () => app.publish('other', 1).catch(({ code }: { code: string }) => code);
    expect(await second.run(codeOf)).toBe('HEARSAY_UNKNOWN_MARK');

    const withoutApp = await blank();
    expect(await withoutApp.run((dir) => when(tabNode({ dir }).people$, () => true), `ann-${dirs}`)).toHaveLength(1);
  });

  test('a call before `close` is made, and one after it is refused', async () => {
    const [first, second] = [await open('marks'), await open('marks')];
    const bob = await friendOf(second, 'marks');
    const outcomes = await first.run(() =>
      Promise.allSettled([app.publish('line', 'last'), app.close(), app.publish('line', 'late')]),
    );
    expect(outcomes).toMatchObject([
      { status: 'fulfilled' },
      { status: 'fulfilled' },
      { reason: { code: 'HEARSAY_CLOSED' } },
    ]);
    await take(second);
    expect(await bob.has('last')).toEqual(['last']);
  });

  test('every tab shows, edits, answers and withdraws items, which stay the same objects across hand-overs', async () => {
    const [first, second] = [await open('marks'), await open('marks')];
    const bob = await friendOf(second, 'marks');
    const shown = (page: Tab, count: number): Promise<unknown[]> =>
      page.run(
        async (wanted) => (await when(app.items$('offer'), ({ length }) => length === wanted)).map(({ data }) => data),
        count,
      );
    await bob.app.publish('offer', { id: 'tent' });
    expect(await shown(first, 1)).toEqual([{ id: 'tent' }]);

    const offer = async (): Promise<unknown[]> => {
      const [tent] = app.items('offer');
      await app.publish('offer', { id: 'drill' });
      return [app.items('offer').length, app.items('offer')[0] === tent];
    };
    expect(await first.run(offer)).toEqual([2, true]);
    expect(await shown(second, 2)).toEqual([{ id: 'tent' }, { id: 'drill' }]);

    await second.run(() => app.reply(app.items('offer')[0]!.address, 'line', 'May I?'));
    expect(await first.run(() => when(app.replies$, ({ length }) => length > 0))).toMatchObject([{ data: 'May I?' }]);
    await next(bob.app.replies$, ({ length }) => length > 0);
    expect(await first.run(() => app.withdraw('offer', 'drill'))).toBe(true);
    expect(await shown(second, 1)).toEqual([{ id: 'tent' }]);

    await first.close();
    await bob.app.withdraw('offer', 'tent');
    expect(await shown(second, 0)).toEqual([]);
  });
});
