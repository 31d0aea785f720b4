/** What agents can do besides: sign, hear that a neighbour left, and gossip without a trace. */
import { expect, test } from '@jest/globals';
import type { MemoryLevel } from 'memory-level';
import { defineMarks, verifyAgent, withGossip, type Agent, type GossipAgent } from '../../src/gossip.ts';
import { befriend, newRemains, next, TestNetwork } from '../support/core-nodes.ts';

const marks = defineMarks({ text: (data) => String(data) });
const says: Agent = { onPoke: ({ data }) => marks.invent('text', data as string) };
const passing: GossipAgent<{ text: (data: unknown) => string }> = withGossip(says, { marks, durable: false, hops: 2 });

test('with `durable: false`, messages reach friends of friends once, and leave nothing on disk and nothing in the seen-set', async () => {
  const network = new TestNetwork();
  const remains = newRemains('ann');
  const [ann, bob, cat] = await Promise.all([
    network.node('ann', {}, remains),
    network.node('bob'),
    network.node('cat'),
  ]);
  const [app, , last] = await Promise.all([ann, bob, cat].map((node) => node.run('cursors', passing)));
  await befriend(ann, bob);
  await befriend(bob, cat);
  const seenBefore = [ann, bob, cat].map(({ seenCount }) => seenCount);
  const heard: string[] = [];
  last!.received$.subscribe(({ data }) => heard.push(data as string));
  const all = next(last!.received$, ({ data }) => data === 'cursor at 99');
  for (let i = 0; i < 100; i += 1) await app!.poke('say', `cursor at ${i}`);
  await all;
  expect(heard).toEqual(Array.from({ length: 100 }, (_, i) => `cursor at ${i}`));
  expect([ann, bob, cat].map(({ seenCount }) => seenCount)).toEqual(seenBefore);
  await Promise.all([ann, bob, cat].map((node) => node.close()));
  const disk = await (remains.store as unknown as MemoryLevel<Uint8Array, Uint8Array>)
    .values({ valueEncoding: 'view' })
    .all();
  expect(disk.length).toBeGreaterThan(0);
  expect(disk.filter((value) => Buffer.from(value).includes('cursor at'))).toEqual([]);
});

test('a friend who comes back does not get what was said with `durable: false`', async () => {
  const network = new TestNetwork();
  const [ann, bob] = await Promise.all([network.node('ann'), network.node('bob')]);
  const [app] = await Promise.all([ann, bob].map((node) => node.run('cursors', passing)));
  await befriend(ann, bob);
  await bob.close();
  await app!.poke('say', 'missed');
  const back = await network.node('bob', {}, bob.remains);
  const again = await back.run('cursors', passing);
  const first = next(again.received$);
  // Until Bob's app hears Ann again, nobody gets what she says.
  const told = next(app!.published$, ({ sent }) => sent.length > 0);
  let lines = 0;
  const speak = app!.published$.subscribe(
    ({ sent }) => sent.length === 0 && setImmediate(() => void app!.poke('say', `line ${(lines += 1)}`)),
  );
  await app!.poke('say', 'first');
  const { data } = await told;
  speak.unsubscribe();
  expect((await first).data).toBe(data);
});

test('an agent under `withGossip` hears that a neighbour came and left', async () => {
  const network = new TestNetwork();
  const [ann, bob] = await Promise.all([network.node('ann'), network.node('bob')]);
  const seen: string[] = [];
  let left: () => void = () => undefined;
  const isGone = new Promise<void>((resolve) => (left = resolve));
  const watcher: Agent = {
    onWatch: (path, { src }) => void seen.push(`${path} + ${src === bob.id}`),
    onLeave: (path, { src }) => {
      seen.push(`${path} - ${src === bob.id}`);
      left();
    },
  };
  await ann.run('cursors', withGossip(watcher, { marks }));
  await bob.run('cursors', passing);
  await befriend(ann, bob);
  await bob.close();
  await isGone;
  expect(seen).toEqual(['/~/gossip/source + true', '/~/gossip/source - true']);
});

test('an agent signs with the key of its node, for itself only', async () => {
  const node = await new TestNetwork().node('ann');
  const text = new TextEncoder().encode('I was here');
  const app = await node.run('notes', { onPeek: (_path, { sign }) => sign(text) });
  const signature = app.peek('/') as Uint8Array;
  expect([verifyAgent(node.id, 'notes', text, signature), verifyAgent(node.id, 'other', text, signature)]).toEqual([
    true,
    false,
  ]);
});
