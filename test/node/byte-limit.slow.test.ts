/** A message that the journal drops at `limits.maxPayloadWindowBytes` is either delivered or counted in an event. */
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, withGossip, type Agent, type AgentEvent } from '../../src/index.ts';
import { befriend, next, TestNetwork } from '../support/nodes.ts';
import { eventsOf } from '../extensions/replicas/object/shared.ts';

const marks = defineMarks({ text: z.string() });
const says: Agent = { onPoke: ({ data }) => marks.invent('text', data as string) };
/** The blocked handler must not time out, however slow the machine. */
const limits = { maxPayloadWindowBytes: 2 ** 20, handlerTimeoutMs: 600_000 };
/** 20 MB: more than the journal and the cache in RAM hold, in far fewer messages than the log's limit. */
const PHOTOS = Array.from({ length: 400 }, (_, i) => `${i} `.padEnd(50_000, 'x'));

const total = (events: readonly AgentEvent[]): number => events.reduce((sum, { count = 0 }) => sum + count, 0);

/** A handler that blocks on its first message until `release`. `done` resolves once it has had the last photo. */
function slowHandler() {
  const heard: unknown[] = [];
  let [release, finish] = [(): void => undefined, (): void => undefined];
  const released = new Promise<void>((resolve) => (release = resolve));
  const done = new Promise<void>((resolve) => (finish = resolve));
  const handle = (text: unknown): Promise<void> | undefined => {
    if (text === PHOTOS.at(-1)) finish();
    return heard.push(text) === 1 ? released : undefined;
  };
  return { heard, handle, release, done };
}

test('a slow wrapped object has `lagged` with the count of the calls that it missed', async () => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob', { limits })];
  const { heard, handle, release, done } = slowHandler();
  const options = { methods: { add: z.string() }, replay: false, hops: 1 };
  const atAnn = await ann.run('photos', withGossip({ add: (_text: string): void => undefined }, options));
  const atBob = await bob.run('photos', withGossip({ add: (text: string) => handle(text) }, options));
  const lagged = eventsOf(atBob, 'lagged');
  await befriend(ann, bob);
  for (const photo of PHOTOS) await atAnn.call.add(photo);
  await new Promise(setImmediate);
  release();
  await done;
  await bob.close();
  expect(heard.length).toBeLessThan(PHOTOS.length);
  expect(total(lagged)).toBe(PHOTOS.length - heard.length);
});

test('a pal that returns has `missed`, and the sender `dropped`, with the count of the lost messages', async () => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann', { limits }), await network.node('bob')];
  const atAnn = await ann.run('photos', withGossip(says, { marks }));
  const atBob = await bob.run('photos', withGossip({}, { marks }));
  const dropped: object[] = [];
  ann.events$.subscribe((event) => event.type === 'dropped' && dropped.push(event));
  await befriend(ann, bob);
  const before = next(atBob.received$);
  await atAnn.poke('say', 'before');
  await before;
  await bob.close();
  for (const photo of PHOTOS) await atAnn.poke('say', photo);

  const back = await network.node('bob', {}, bob.remains);
  const app = await back.run('photos', withGossip({}, { marks }));
  const missed = eventsOf(app, 'missed');
  const { heard, handle, done } = slowHandler();
  app.received$.subscribe(({ data }) => void handle(data));
  await done;
  const lost = PHOTOS.length - heard.length;
  expect(lost).toBeGreaterThan(0);
  expect(total(missed)).toBe(lost);
  // The count of `dropped` is a running total.
  expect(dropped.at(-1)).toMatchObject({ count: lost });
});
