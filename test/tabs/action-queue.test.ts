import { afterEach, expect, test } from '@jest/globals';
import { of } from 'rxjs';
import { fact, save, type Agent, type AgentEvent, type Effect } from '../../src/base/agent.ts';
import { defineMarks, HearsayError, withGossip, type GossipApp, type HearsayNode } from '../../src/index.ts';
import { GOSSIP_ITEMS_MARK, itemEffect } from '../../src/marks/item-commands.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { GOSSIP_PUBLISH_MARK, SOURCE_PATH } from '../../src/marks/reserved-paths.ts';
import { ActionQueue, type ActionPort } from '../../src/tabs/action-queue.ts';
import { MAX_RECEIPTS, Once, withReceipts } from '../../src/tabs/action-receipts.ts';
import type { Unsaved } from '../../src/base/unsaved.ts';
import { TestNetwork } from '../support/nodes.ts';

const NOBODY = { resolve: () => undefined, reject: () => undefined };
const line = (text: string): Effect => fact([SOURCE_PATH], 'line', text);
let node: HearsayNode | undefined;
afterEach(() => node?.close());

/** An app that notes its messages, and counts the pokes that took effect. */
async function running() {
  const counter: Agent = {
    onPoke({ mark }, { saved }) {
      const effect = save('count', Number(saved.get('count') ?? 0) + 1);
      return { promise: Promise.resolve(effect), stream: of(effect), deferred: () => effect }[mark] ?? effect;
    },
    onPeek: (_path, { saved }) => saved.get('count'),
  };
  const marks = defineMarks({ line: { schema: String, repeat: true } });
  node = await new TestNetwork().node('ann');
  const app = (await node.run(
    'chat',
    withReceipts(withGossip(counter, { marks, outgoing: (all$) => all$ })),
  )) as GossipApp;
  const lines: unknown[] = [];
  app.published$.subscribe(({ data }) => lines.push(data));
  return { app, lines };
}

function page(inherited: Unsaved['calls'] = [], port: Partial<ActionPort> = {}) {
  const state = { stashed: [] as Unsaved['calls'], events: [] as AgentEvent[] };
  const queue = new ActionQueue({
    limits: { maxUnread: 2, maxUnreadBytes: 1_000 },
    newStash: () => undefined,
    stash: {
      isEmpty: false,
      put: ({ calls }) => Boolean((state.stashed = calls)),
      taken: () => undefined,
      read: () => ({ edits: [], calls: inherited, taken: () => undefined }),
    },
    reserved: undefined,
    pokeSelf: () => undefined,
    readersOf: () => undefined,
    isNarrowedByUse: false,
    barrierOf: () => undefined,
    isHolding: () => true,
    isGone: () => false,
    changed: () => undefined,
    cleared: () => undefined,
    report: (event) => state.events.push(event),
    ...port,
  });
  const run = async (app: GossipApp): Promise<void> => {
    queue.inherit();
    queue.start(app);
    await Promise.all(queue.underway);
  };
  return Object.assign(state, { queue, run });
}

test("another page's addressed message is sent only by a page that gives it the same readers, and only once", async () => {
  const { app, lines } = await running();
  const knows = { readersOf: () => 'Bob' };
  const sleeper = page([], knows);
  sleeper.queue.addEvent(line('secret'));
  sleeper.queue.stash();
  expect(sleeper.stashed.map(([id]) => id)).toEqual(['dropped']);
  const [lacking, differing] = [page(sleeper.stashed), page(sleeper.stashed, { readersOf: () => 'Cat' })];
  await lacking.run(app);
  await differing.run(app);
  const handedBack = { name: 'actions-dropped', value: [{ method: 'publish', args: ['line', 'secret'] }] };
  expect([lines, lacking.events, differing.events]).toMatchObject([[], [handedBack], [handedBack]]);
  await page(sleeper.stashed, knows).run(app);
  expect(lines).toEqual(['secret']);
  await sleeper.run(app);
  expect(lines).toEqual(['secret']);
});

test('a page that wakes up after another has taken its stash repeats nothing, and gets its results', async () => {
  const [{ app, lines }, sleeper] = [await running(), page()];
  sleeper.queue.addEvent(line('event'));
  const id = new Promise((resolve, reject) =>
    sleeper.queue.addCall({ mark: GOSSIP_PUBLISH_MARK, data: line('call') }, { resolve, reject }),
  );
  sleeper.queue.stash();
  await page([['spoilt', '!'], ['spoilt', 1], ...sleeper.stashed]).run(app);
  expect(lines).toEqual(['event', 'call']);
  await sleeper.run(app);
  expect([lines, await id]).toEqual([['event', 'call'], expect.any(String)]);
});

test.each(['value', 'promise', 'stream', 'deferred'])(
  'a poke whose handler returns a %s takes effect once',
  async (mark) => {
    const { app } = await running();
    for (const id of ['one', 'one']) await app.poke(mark, new Once(id, null, 'waited'));
    await app.poke('value');
    expect(app.peek('/')).toBe(2);
  },
);

test('only the newest receipts stay', async () => {
  const { app } = await running();
  const poke = (id: number) => app.poke('value', new Once(String(id), null, 'waited'));
  await Promise.all([...Array.from({ length: MAX_RECEIPTS + 1 }, (_, id) => id), 1, 0].map(poke));
  expect(app.peek('/')).toBe(MAX_RECEIPTS + 2);
});

test.each([
  ['a function', () => undefined],
  ['an instance of a class', { mark: 'value', data: new Map() }],
])("a living page's stash ends before %s, which the next message must not overtake", (_name, call) => {
  const one = page();
  one.queue.addEvent(line('public'));
  one.queue.addCall(call, NOBODY);
  one.queue.addEvent(line('secret'));
  one.queue.stash();
  expect(one.stashed).toHaveLength(1);
});

test('an addressed message that release 0.12 has stashed is sent only by a page that knows its audience', async () => {
  const { app, lines } = await running();
  const text = Buffer.from(encodePayload([GOSSIP_PUBLISH_MARK, line('secret'), 'c0ffee'])).toString('base64');
  await page([['dropped', text]]).run(app);
  expect(lines).toEqual([]);
  await page([['dropped', text]], { readersOf: () => 'Bob' }).run(app);
  expect(lines).toEqual(['secret']);
});

test('in a group, a closed page hands back the actions behind a waiting `use`, and nobody performs them', async () => {
  const [{ app, lines }, closed] = [await running(), page([], { isGone: () => true, isNarrowedByUse: true })];
  closed.queue.addEvent(line('public'));
  closed.queue.addBarrier({ what: () => undefined, isBarrier: true });
  closed.queue.addEvent(line('secret'));
  closed.queue.addCall(
    { mark: GOSSIP_ITEMS_MARK, data: itemEffect({ type: 'withdraw', mark: 'offer', key: 1 }) },
    NOBODY,
  );
  closed.queue.stash();
  const heir = page(closed.stashed);
  await heir.run(app);
  const value = [
    { method: 'publish', args: ['line', 'secret'] },
    { method: 'withdraw', args: ['offer', 1] },
  ];
  expect([lines, heir.events]).toMatchObject([['public'], [{ name: 'actions-dropped', count: 2, value }]]);
});

test('the next tab reports that a stash had no room', async () => {
  const read = () => ({ edits: [], calls: [], loss: new Error('No room.'), taken: () => undefined });
  const heir = page([], { stash: { isEmpty: true, put: () => true, taken: () => undefined, read } });
  await heir.run((await running()).app);
  expect(heir.events).toEqual([{ name: 'actions-dropped', reason: 'No room.', value: [] }]);
});

test('an event that has yet to enter `outgoing` follows its outputs, also through the stash', async () => {
  const [{ app, lines }, closed] = [await running(), page()];
  closed.queue.addInput({ mark: 'line', data: 'second' });
  closed.queue.addEvent(line('first'));
  closed.queue.stash();
  await page(closed.stashed).run(app);
  expect(lines).toEqual(['first', 'second']);
});

test('a full queue drops and reports its oldest event, and keeps its calls', async () => {
  const [{ app, lines }, one] = [await running(), page()];
  one.queue.addCall({ mark: GOSSIP_PUBLISH_MARK, data: line('call') }, NOBODY);
  for (const text of 'abc') one.queue.addEvent(line(text));
  await one.run(app);
  expect([lines, one.events]).toMatchObject([['call', 'b', 'c'], [{ name: 'lagged', count: 1 }]]);
});

test('an event whose node went from under it leaves at the next start, and a refused inherited call is reported', async () => {
  const [{ app, lines }, closed] = [await running(), page()];
  const errors = [new HearsayError('HEARSAY_CLOSED', { field: 'chat', message: 'Stopped.' })];
  const pokeSelf = () => (errors.length > 0 ? Promise.reject(errors.pop()!) : undefined);
  const frozen = page([], { isHolding: () => false, pokeSelf });
  frozen.queue.addEvent(line('in doubt'));
  await frozen.run(app);
  expect([lines, frozen.stashed.length]).toEqual([[], 1]);
  await frozen.run(app);
  expect([lines, frozen.queue.count]).toEqual([['in doubt'], 0]);

  closed.queue.addCall({ mark: GOSSIP_PUBLISH_MARK, data: fact([SOURCE_PATH], 'other', 1) }, NOBODY);
  closed.queue.stash();
  const heir = page(closed.stashed);
  await heir.run(app);
  expect(heir.events).toMatchObject([{ name: 'failed', error: { code: 'HEARSAY_UNKNOWN_MARK' } }]);
});

test('a call from within the work of `use` starts no other action before that work has returned', async () => {
  const [{ app }, { queue }] = [await running(), page()];
  const steps: string[] = [];
  queue.addCall(() => {
    queue.addCall(() => steps.push('inner'), NOBODY);
    queue.start(app);
    steps.push('first');
  }, NOBODY);
  queue.addCall(() => steps.push('second'), NOBODY);
  queue.start(app);
  expect(steps).toEqual(['first', 'second', 'inner']);
});

test('the stash holds no more actions than receipts can keep from repeating', () => {
  const one = page();
  for (let data = 0; data <= MAX_RECEIPTS; data += 1) one.queue.addCall({ mark: 'value', data }, NOBODY);
  one.queue.stash();
  expect(one.stashed.length).toBe(MAX_RECEIPTS);
});

test.each([
  [MAX_RECEIPTS, undefined],
  [MAX_RECEIPTS + 1, 1],
])('the stash of %i actions has the gap %s, by which the next tab learns of a loss', (count, gap) => {
  const gaps: unknown[] = [];
  const read = () => ({ edits: [], calls: [], taken: () => undefined });
  const one = page([], {
    stash: { isEmpty: true, put: (entry) => gaps.push(entry.gap) > 0, taken: () => undefined, read },
  });
  for (let data = 0; data < count; data += 1) one.queue.addCall({ mark: 'value', data }, NOBODY);
  one.queue.stash();
  expect(gaps).toEqual([gap]);
});
