/** A new subscriber gets everything that `onWatch` answers, in order, even if it is more than a link can hold. */
import { describe, expect, test } from '@jest/globals';
import { map, range } from 'rxjs';
import * as z from 'zod';
import { defineMarks, fact, watch, withGossip, wsTransport, type Agent } from '../../../src/index.ts';
import { HostilePeer } from '../../support/hostile-peer.ts';
import { TestNetwork, befriend, next, type TestOptions } from '../../support/nodes.ts';

const PATHS = ['/odd', '/even'];
const marks = defineMarks({ note: z.string() });

/** Shares `count` notes with friends, and half of them on each of two open paths. */
function notes(count: number, bytes: number): Agent {
  const all = Array.from({ length: count }, (_, index) => `${index} `.padEnd(bytes, 'x'));
  return {
    open: { paths: PATHS },
    onWatch: (path) =>
      PATHS.includes(path)
        ? all.filter((_, index) => index % 2 === PATHS.indexOf(path)).map((note) => fact([], 'note', note))
        : all.map((note) => marks.answer('note', note)),
  };
}

const numberOf = (note: unknown): number => Number.parseInt(String(note), 10);

const overWebSockets = (): TestOptions => ({ listen: 'ws://127.0.0.1:0', transports: [wsTransport()] });

describe.each<[how: string, options: () => TestOptions]>([
  ['in memory', () => ({})],
  ['over WebSockets', overWebSockets],
])('%s', (_how, options) => {
  test.each([
    [40, 50_000],
    [8_000, 200],
  ])('a new friend gets all of %i notes of %i bytes', async (count, bytes) => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann', options()), await network.node('bob', options())];
    await ann.run('notes', withGossip(notes(count, bytes), { marks }));
    const atBob = await bob.run('notes', withGossip({}, { marks }));
    const got: number[] = [];
    const last = next(atBob.received$, ({ data }) => got.push(numberOf(data)) === count);
    await befriend(ann, bob);
    await last;
    expect(got).toEqual(Array.from({ length: count }, (_, index) => index));
  });

  test.each([
    [40, 50_000],
    [8_000, 200],
  ])('a peer that watches two paths of a plain agent gets all of %i notes of %i bytes', async (count, bytes) => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann', options()), await network.node('bob', options())];
    await ann.run('notes', notes(count, bytes));
    const reader: Agent = {
      onPoke: () => PATHS.map((path) => watch(path, ann.id, 'notes', path)),
      onAgent: (wire, sign) => (sign.type === 'fact' ? fact(['/got'], 'note', [wire, numberOf(sign.data)]) : undefined),
    };
    const atBob = await bob.run('reader', reader);
    const got: number[][] = [[], []];
    const last = next(atBob.watch('/got'), ({ data }) => {
      const [path, number] = data as [string, number];
      got[PATHS.indexOf(path)]!.push(number);
      return got[0]!.length + got[1]!.length === count;
    });
    await befriend(ann, bob);
    await atBob.poke('go');
    await last;
    expect(got).toEqual([0, 1].map((odd) => Array.from({ length: count / 2 }, (_, index) => 2 * index + odd)));
  });
});

test('a subscription ends, and both sides learn it, when more waits for a peer than may', async () => {
  const network = new TestNetwork();
  const limits = { maxBufferedBytes: 100_000, maxQueuedBytes: 200_000 };
  const [ann, bob] = [await network.node('ann', { limits }), await network.node('bob')];
  // Each emission is an event of its own. Of the answers of one event, the wrapper would drop those that do not fit.
  const answers = range(10).pipe(map((index) => marks.answer('note', `${index} `.padEnd(50_000, 'x'))));
  const atAnn = await ann.run('notes', withGossip({ onWatch: () => answers }, { marks }));
  const atBob = await bob.run('notes', withGossip({}, { marks }));
  const told = [
    next(atAnn.events$, ({ name }) => name === 'slow-reader'),
    next(atBob.events$, ({ name }) => name === 'kicked'),
  ];
  await befriend(ann, bob);
  expect(await Promise.all(told)).toMatchObject([{ peer: bob.id }, { peer: ann.id, reason: 'slow-reader' }]);
});

test('a peer that watches often and never reads has at most maxQueuedBytes waiting for it', async () => {
  const network = new TestNetwork();
  const ann = await network.node('ann', { limits: { maxBufferedBytes: 100_000, maxQueuedBytes: 1_000_000 } });
  const app = await ann.run('notes', notes(10, 50_000));
  const ended: unknown[] = [];
  app.events$.subscribe(({ name }) => ended.push(name));
  const eve = new HostilePeer(network.memory.transport('eve'), ann.addresses[0]!);
  await eve.connect();
  network.memory.stall('eve');
  for (let sub = 0; sub < 10; sub += 1) eve.send({ type: 'Watch', sub, topic: eve.topic('notes'), path: '/odd' });
  while (ended.length < 6) await next(app.events$);
  network.memory.unstall('eve');
  // Each subscription gets five notes of 50 kB, so four of them fit.
  for (let count = 0; count < 20; count += 1) await eve.next('Fact');
  await eve.heard();
  await eve.close();
  expect([ended, eve.inbox.filter(({ type }) => type === 'Fact')]).toEqual([
    Array.from({ length: 6 }, () => 'slow-reader'),
    [],
  ]);
});
