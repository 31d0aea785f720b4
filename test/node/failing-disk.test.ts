/** Lets the disk of a node fail while it publishes, relays and changes its pals. */
import { afterEach, expect, test } from '@jest/globals';
import * as z from 'zod';
import {
  defineMarks,
  save,
  withGossip,
  type Agent,
  type AgentEvent,
  type GossipApp,
  type HearsayNode,
} from '../../src/index.ts';
import { ManualClock } from '../support/clock.ts';
import { TestNetwork, befriend, next } from '../support/nodes.ts';

const marks = defineMarks({ line: z.string() });
type LineApp = GossipApp<{ readonly line: z.ZodString }>;
const lines: Agent = { onPoke: ({ data }) => marks.invent('line', data as string) };

const undo: (() => void)[] = [];
afterEach(() => undo.splice(0).forEach((each) => each()));

function fail(store: unknown): () => void {
  const level = store as { batch: unknown };
  const { batch } = level;
  const repair = (): void => void (level.batch = batch);
  level.batch = () => Promise.reject(new Error('disk full'));
  undo.push(repair);
  return repair;
}

test('a call that the disk did not take is taken back from the object', async () => {
  const clock = new ManualClock(Date.now());
  const [node, items] = [await new TestNetwork().node('ann', { clock }), new Set<string>()];
  const app = await node.run(
    'items',
    withGossip(items, { methods: { add: z.string() }, reset: () => items.clear(), adopt: () => [], hops: 1 }),
  );
  await app.call.add('kept');
  const repair = fail(node.remains.store);
  await expect(app.call.add('lost')).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  repair();
  const later = app.call.add('later');
  clock.advance(1_000);
  await later;
  expect([...items]).toEqual(['kept', 'later']);
});

test('while its disk fails, a node refuses commands with a typed error and holds rumors back, and then it recovers', async () => {
  const network = new TestNetwork();
  const clock = new ManualClock(Date.now());
  const run = (node: HearsayNode): Promise<LineApp> => node.run('lines', withGossip(lines, { hops: 3, marks }));
  const bob = await network.node('bob', { clock });
  const [ann, cat] = [await network.node('ann', { clock }), await network.node('cat', { clock })];
  const [atAnn, atBob, atCat] = [await run(ann), await run(bob), await run(cat)];
  await befriend(bob, ann);
  await befriend(bob, cat);
  const events: AgentEvent[] = [];
  atBob.events$.subscribe((event) => events.push(event));
  const heard: unknown[] = [];
  atCat.received$.subscribe(({ data }) => heard.push(data));

  const repair = fail(bob.remains.store);
  await atAnn.poke('say', 'through');
  const failing = [atBob.poke('say', 'lost'), bob.pals.part(cat.id)].map((each) =>
    each.catch((error: { code: string }) => error.code),
  );
  expect(await Promise.all(failing)).toEqual(['HEARSAY_STORE_FAILED', 'HEARSAY_STORE_FAILED']);
  expect([events.map(({ name }) => name), heard]).toEqual([['store-failed'], []]);

  repair();
  // The app starts again after 1 s, and whoever listened to it asks again within 15.
  for (let n = 0; heard.length === 0 && n < 20; n += 1) {
    clock.advance(15_000);
    for (let turns = 0; turns < 50; turns += 1) await new Promise(setImmediate);
  }
  const again = next(atCat.received$, ({ data }) => data === 'repaired');
  await atAnn.poke('say', 'repaired');
  await again;
  expect([bob.pals.mutuals(), heard]).toEqual([[ann.id, cat.id].sort(), ['through', 'repaired']]);

  // The node still notices new pals, and stays connected to them.
  const dan = await network.node('dan', { clock });
  await befriend(bob, dan);
  await dan.pals.part(bob.id);
  const redialled = next(bob.events$, (event) => event.type === 'link-up' && event.peer === dan.id && event.dialled);
  network.memory.cut('bob', 'dan');
  // Both ends notice it before the wait for the redial begins.
  for (let turns = 0; turns < 50; turns += 1) await new Promise(setImmediate);
  clock.advance(1_000);
  await redialled;
});

test('a node closes although its disk takes nothing', async () => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob')];
  const atAnn = await ann.run('lines', withGossip(lines, { marks }));
  await bob.run('lines', withGossip(lines, { marks }));
  await befriend(ann, bob);
  fail(bob.remains.store);
  await atAnn.poke('say', 'on its way');
  for (let turns = 0; turns < 50; turns += 1) await new Promise(setImmediate);
  await bob.close();
});

test('an agent that gave up has closed, and its name is free', async () => {
  const clock = new ManualClock(Date.now());
  const node = await new TestNetwork().node('ann', { clock });
  const onLoad = (): never => {
    throw new Error('cannot read this');
  };
  const app = await node.run('notes', { onLoad, onPoke: ({ data }) => save('note', data) });
  let isOver = false;
  app.events$.subscribe({ complete: () => (isOver = true) });
  const repair = fail(node.remains.store);
  await expect(app.poke('note', 'lost')).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  repair();
  while (!isOver) {
    clock.advance(1_000);
    await new Promise(setImmediate);
  }
  await expect(app.poke('note', 'late')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  const again = await node.run('notes', { onPeek: () => 'it runs' });
  expect(again.peek('/')).toBe('it runs');
  void again.close();
  expect((await node.run('notes', { onPeek: () => 'at once' })).peek('/')).toBe('at once');
});
