import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, forget, save, withGossip, type Bowl, type PeerId } from '../../src/gossip.ts';
import { MAX_KNOWN_SUBSCRIBERS, noteSubscriber } from '../../src/wrapper/saved/known-subscribers.ts';
import { SUBSCRIBER_KEYS } from '../../src/wrapper/saved/reserved-names.ts';
import { befriend, next, TestNetwork } from '../support/core-nodes.ts';

const marks = defineMarks({ line: z.string() });

test.each([
  ['is larger than a message', ['x'.repeat(70_000)], 1],
  ['does not fit its schema', [7 as unknown as string], 1],
  ['is more than may wait for a subscriber', Array.from({ length: 1_500 }, (_, at) => `${at}`.padEnd(104)), 372],
])('a part of a greeting that %s costs only itself', async (_why, lines, count) => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann', { limits: { maxQueuedBytes: 100_000 } }), await network.node('bob')];
  const onWatch = (): ReturnType<typeof save>[] => [...lines, 'old'].map((line) => marks.answer('line', line));
  const atAnn = await ann.run('a', withGossip({ onWatch }, { marks }));
  const atBob = await bob.run('a', withGossip({}, { marks }));
  const dropped = next(atAnn.events$, ({ name }) => name === 'answer-dropped');
  const heard = Promise.all(['old', 'new'].map((line) => next(atBob.received$, ({ data }) => data === line)));
  await befriend(ann, bob);
  await atAnn.publish('line', 'new');
  await heard;
  expect(await dropped).toMatchObject({ peer: bob.id, count });
});

test('a greeting may be larger than the queue, also with signatures and nonces, unless its data change', async () => {
  const ruled = defineMarks({ photo: { schema: z.array(z.string()), signed: true, repeat: true } });
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann', { limits: { maxQueuedBytes: 100_000 } }), await network.node('bob')];
  const photos = [...'abcdefghij'].map((letter) => [letter.repeat(30_000)]);
  const onWatch = (): ReturnType<typeof save>[] => {
    queueMicrotask(() => photos[5]?.push('changed'));
    return photos.map((photo) => ruled.answer('photo', photo));
  };
  await ann.run('a', withGossip({ onWatch }, { marks: ruled }));
  const atBob = await bob.run('a', withGossip({}, { marks: ruled }));
  const letters: unknown[] = [];
  const last = next(atBob.received$, ({ data, by }) => letters.push(by && (data as string[])[0]?.[0]) === 9);
  await befriend(ann, bob);
  await last;
  expect(letters.join('')).toBe('abcdeghij');
});

test('`onWatch` tells a new subscriber from one who is back, also after a restart of either', async () => {
  const network = new TestNetwork();
  let watched = (_isReturning: boolean | undefined): void => undefined;
  const nextWatch = (): Promise<boolean | undefined> => new Promise((resolve) => (watched = resolve));
  const greeter = withGossip({ onWatch: (_path, { isReturning }) => watched(isReturning) }, { marks });
  const listener = withGossip({}, { marks });
  const [ann, bob, cat] = [await network.node('ann'), await network.node('bob'), await network.node('cat')];
  const [atAnn, atBob] = [await ann.run('a', greeter), await bob.run('a', listener)];
  await cat.run('a', listener);
  const during = async (act: () => Promise<unknown>): Promise<unknown> => (await Promise.all([nextWatch(), act()]))[0];

  expect(await during(() => befriend(ann, bob))).toBe(false);
  await atBob.close();
  expect(await during(() => bob.run('a', listener))).toBe(true);
  await atAnn.close();
  expect(await during(() => ann.run('a', greeter))).toBe(true);
  expect(await during(() => befriend(ann, cat))).toBe(false);
});

test('the memory of subscribers is bounded, and strangers push out no pal', () => {
  const idOf = (n: number): PeerId => n.toString(16).padStart(64, '0') as PeerId;
  const keyOf = (n: number): string => SUBSCRIBER_KEYS.of(idOf(n));
  const saved = new Map(Array.from({ length: MAX_KNOWN_SUBSCRIBERS }, (_, n) => [keyOf(n), true]));
  const [bowl, newcomer] = [{ saved } as unknown as Bowl, idOf(MAX_KNOWN_SUBSCRIBERS)];
  const noted = save(keyOf(MAX_KNOWN_SUBSCRIBERS), true);
  expect(noteSubscriber(bowl, newcomer, (peer) => peer === idOf(0))).toEqual([forget(keyOf(1)), noted]);
  expect(noteSubscriber(bowl, newcomer, (peer) => peer !== newcomer)).toEqual([]);
  expect(noteSubscriber(bowl, newcomer, () => true)).toEqual([forget(keyOf(0)), noted]);
});
