/** Tests that a node with `pass` stores no delivering peer in its seen-set, and still evicts fairly. */
import { expect, test } from '@jest/globals';
import type { MemoryLevel } from 'memory-level';
import { lastValueFrom, toArray } from 'rxjs';
import * as z from 'zod';
import {
  defineMarks,
  withGossip,
  type Agent,
  type GossipApp,
  type GossipConfig,
  type HearsayNode,
} from '../../src/gossip.ts';
import { CHECKSUM_BYTES } from '../../src/store/database/checksum.ts';
import { LOG_END, LOG_START, logKey } from '../../src/store/database/key-layout.ts';
import { ID_RECORD_BYTES, readId, tagAt } from '../../src/store/seen/id-record.ts';
import { TestNetwork, befriend, next, type Remains } from '../support/core-nodes.ts';

const marks = defineMarks({ line: z.string() });
const lines: Agent = { onPoke: ({ data }) => marks.invent('line', data as string) };
type LineApp = GossipApp<{ readonly line: z.ZodString }>;

const run = (node: HearsayNode, pass: GossipConfig['pass'] = false): Promise<LineApp> =>
  node.run('lines', withGossip(lines, { hops: 2, pass, marks }));

/** Publishes a line, and resolves with its rumor id once `to` has received it. */
async function send(from: LineApp, to: LineApp, line: string): Promise<string> {
  const received = next(to.received$, ({ data }) => data === line);
  await from.poke('say', line);
  return (await received).id;
}

/** The source tag of each rumor id in the seen-log of a closed node. */
async function tagsOnDisk({ store }: Remains): Promise<ReadonlyMap<string, number>> {
  const range = { gte: logKey(LOG_START), lt: LOG_END, keyEncoding: 'view', valueEncoding: 'view' };
  const tags = new Map<string, number>();
  for (const batch of await (store as MemoryLevel).values<Uint8Array, Uint8Array>(range).all())
    for (let at = 0; at < batch.length - CHECKSUM_BYTES; at += ID_RECORD_BYTES)
      tags.set(readId(batch, at), tagAt(batch, at));
  return tags;
}

test.each([
  { pass: false, isTagged: true },
  { pass: true, isTagged: false },
  { pass: 'stem', isTagged: false },
] as const)('with pass $pass, the seen-log has a tag of the sender: $isTagged', async ({ pass, isTagged }) => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob')];
  const [atAnn, atBob] = [await run(ann, pass), await run(bob)];
  await befriend(ann, bob);
  const id = await send(atBob, atAnn, 'hi');
  await ann.close();
  expect((await tagsOnDisk(ann.remains)).get(id)! > 0).toBe(isTagged);
});

test('with pass, a flood from one peer does not evict the rumor ids of another', async () => {
  const network = new TestNetwork();
  const ann = await network.node('ann', { limits: { maxSeen: 8 } });
  const [bob, flooder] = [await network.node('bob'), await network.node('flooder')];
  const [atAnn, atBob, atFlooder] = [await run(ann, true), await run(bob), await run(flooder)];
  for (const pal of [bob, flooder]) await befriend(ann, pal);
  const id = await send(atBob, atAnn, 'hi');
  for (let n = 0; n < 20; n += 1) await send(atFlooder, atAnn, `flood ${n}`);
  const seen = await lastValueFrom(ann.seen('lines').replay().pipe(toArray()));
  expect(seen).toHaveLength(8);
  expect(seen.map((entry) => entry.id)).toContain(id);
});
