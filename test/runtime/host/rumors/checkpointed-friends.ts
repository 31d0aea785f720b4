/** Ann writes a checkpoint to her disk while her friend Bob is away. */
import { Buffer } from 'node:buffer';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect } from '@jest/globals';
import { firstValueFrom, map, take, toArray } from 'rxjs';
import * as today from '../../../../src/gossip.ts';
import type { Agent, GossipApp, HearsayNode } from '../../../../src/gossip.ts';

type Library = typeof today;

/** A poke publishes all its lines. */
export function says({ defineMarks, withGossip }: Library, atStart: readonly string[] = []): Agent {
  const marks = defineMarks({ line: String });
  const publish = (all: readonly string[]) => all.map((line) => marks.invent('line', line));
  return withGossip({ onLoad: () => publish(atStart), onPoke: ({ data }) => publish(data as string[]) }, { marks });
}

export function lines(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${name} ${i};`);
}

export let dir: string;
const open: HearsayNode[] = [];
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-checkpoint-'));
});
afterEach(async () => {
  await closeAll();
  await rm(dir, { recursive: true });
});

export async function closeAll(): Promise<void> {
  for (const node of open.splice(0)) await node.close();
}

export async function start(library: Library, name: string): Promise<{ node: HearsayNode; app: GossipApp }> {
  const node = await library.createNode({ dir: join(dir, name), listen: 'ws://127.0.0.1:0' });
  open.push(node);
  return { node, app: (await node.run('lines', says(library))) as GossipApp };
}

/** Ann says each list in a write of its own, while her friend Bob is away. */
export async function apart(library: Library, ...lists: readonly (readonly string[])[]): Promise<void> {
  const [ann, bob] = [await start(library, 'ann'), await start(today, 'bob')];
  await bob.node.pals.redeem(await ann.node.pals.invite());
  const heard = firstValueFrom(bob.app.received$);
  await ann.app.poke('say', ['hello']);
  await heard;
  await bob.node.close();
  for (const list of lists) await ann.app.poke('say', list);
  await closeAll();
  expect((await readFile(join(dir, 'ann/db/journal-0'))).includes(Buffer.of(2, 0x40, 0, 0))).toBe(true);
}

export async function heardByBob(count: number): Promise<Set<unknown>> {
  const bob = await start(today, 'bob');
  const heard = firstValueFrom(
    bob.app.received$.pipe(
      map(({ data }) => data),
      take(count),
      toArray(),
    ),
  );
  const ann = await start(today, 'ann');
  await ann.node.pals.redeem(await bob.node.pals.invite());
  return new Set(await heard);
}
