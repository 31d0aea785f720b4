import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { firstValueFrom, of, take, throwError, toArray } from 'rxjs';
import * as z from 'zod';
import { createIdentity, createNode, defineMarks, withGossip, type Agent, type SeenEntry } from '../../src/gossip.ts';

const marks = defineMarks({ line: z.string() });
const lines: Agent = { onPoke: ({ data }) => marks.invent('line', data as string) };

test('a node can take over the seen-set of one agent from another node', async () => {
  await using ann = await createNode({ store: new MemoryLevel(), identity: createIdentity() });
  await using bob = await createNode({ store: new MemoryLevel(), identity: createIdentity() });
  const app = await ann.run('lines', withGossip(lines, { marks }));
  await (await ann.run('others', withGossip(lines, { marks }))).poke('say', 'else');
  const published = firstValueFrom(app.published$.pipe(take(3), toArray()));
  for (const line of ['a', 'b', 'c']) await app.poke('say', line);
  const entries = await firstValueFrom(ann.seen('lines').replay().pipe(toArray()));
  expect(entries.map(({ id }) => id)).toEqual((await published).map(({ id }) => id));
  expect(await bob.seen('lines').restore(ann.seen('lines').replay())).toBe(3);
  expect(await firstValueFrom(bob.seen('lines').replay().pipe(toArray()))).toEqual(entries);
  expect([bob.seenCount, await firstValueFrom(bob.seen('others').replay().pipe(toArray()))]).toEqual([3, []]);
});

test('restoring fails for an invalid entry, and with the error of a stream that fails', async () => {
  await using ann = await createNode({ store: new MemoryLevel(), identity: createIdentity() });
  await expect(ann.seen('lines').restore(of({ id: 'x' } as unknown as SeenEntry))).rejects.toMatchObject({
    code: 'HEARSAY_BAD_DATA',
  });
  await expect(ann.seen('lines').restore(throwError(() => new Error('torn')))).rejects.toThrow('torn');
});
