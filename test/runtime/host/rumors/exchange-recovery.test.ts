/** A node on disk writes checkpoints of an agent's rumors, and starts from the newest. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { CHECKPOINT_HEAD } from '../../../../src/runtime/exchange/journal-entries.ts';
import * as today from '../../../../src/gossip.ts';
import type { NodeLimits } from '../../../../src/base/limits.ts';
import { loneHost, type LoneHost } from '../../../support/lone-host.ts';
import { apart, dir, heardByBob, lines, says } from './checkpointed-friends.ts';

describe('the start of an agent', () => {
  /** @param isUnreadable by the number of the read, from 0 */
  async function start(
    level: MemoryLevel,
    {
      limits = {},
      isUnreadable = (_read: number): boolean => false,
    }: { limits?: Partial<NodeLimits>; isUnreadable?: (read: number) => boolean } = {},
  ): Promise<LoneHost & { readonly reads: number }> {
    const lone = await loneHost({ level, limits });
    const readRumor = lone.store.readRumor.bind(lone.store);
    let reads = 0;
    lone.store.readRumor = (position, bytes, done) =>
      isUnreadable(reads++) ? done(undefined) : readRumor(position, bytes, done);
    await lone.host.run('lines', says(today));
    await lone.quiet();
    return { ...lone, reads };
  }

  /** Each poke makes a part. */
  async function say({ host }: LoneHost, name: string, pokes: number, each: number): Promise<void> {
    for (let i = 0; i < pokes; i += 1) await host.poke('lines', 'say', lines(`${name} ${i}`, each));
  }

  /** The disk as a process leaves it that is killed now. */
  async function killed(lone: LoneHost): Promise<MemoryLevel> {
    await lone.quiet();
    const [copy, view] = [new MemoryLevel(), { keyEncoding: 'view', valueEncoding: 'view' }];
    const entries = await (lone.level as MemoryLevel).iterator<Uint8Array, Uint8Array>(view).all();
    await copy.batch(
      entries.map(([key, value]) => ({ type: 'put', key, value })),
      view,
    );
    return copy;
  }

  const knows = ({ host }: LoneHost, { reports }: LoneHost): boolean => {
    const ids = reports.flatMap((report) => (report.type === 'published' ? report.rumor.id : []));
    return ids.length > 0 && ids.every((id) => host.rumors('lines')!.routeOf(id) !== undefined);
  };

  test.each([
    [512, 1],
    [511, 7],
  ])('after a close with %i rumors reads %i parts', async (count, reads) => {
    const level = new MemoryLevel();
    const first = await start(level);
    await say(first, 'many', 6, 80);
    await say(first, 'rest', 1, count - 480);
    await first.close();
    const second = await start(level);
    expect([second.reads, knows(second, first)]).toEqual([reads, true]);
  });

  test('after a crash replays what came since the last checkpoint, and spares the next start that', async () => {
    const first = await start(new MemoryLevel());
    await say(first, 'old', 6, 100);
    const second = await start(await killed(first));
    await say(second, 'new', 2, 10);
    const third = await start(await killed(second));
    expect([second.reads, third.reads, knows(third, first), knows(third, second)]).toEqual([6, 3, true, true]);
  });

  test('writes its checkpoint even if other entries have to go first, since a tab never stops', async () => {
    const first = await start(new MemoryLevel());
    await say(first, 'old', 6, 100);
    const second = await loneHost({ level: await killed(first) });
    await second.host.run('lines', says(today, ['back again']));
    await say(second, 'new', 1, 1);
    const third = await start(await killed(second));
    expect(third.reads).toBeLessThanOrEqual(2);
    expect([knows(third, first), knows(third, second)]).toEqual([true, true]);
  });

  test('after a crash in a long run replays at most twice the rumors of its table', async () => {
    const first = await start(new MemoryLevel());
    await say(first, 'many', 35, 1_000);
    expect((await start(await killed(first))).reads).toBe(2);
  });

  test('replays all parts if the checkpoint cannot be read', async () => {
    const level = new MemoryLevel();
    const first = await start(level);
    await say(first, 'many', 6, 100);
    await first.close();
    const second = await start(level, { isUnreadable: (read) => read === 0 });
    expect([second.reads, knows(second, first)]).toEqual([1 + 7, true]);
  });

  test('writes no checkpoint that would push rumors out of a small journal', async () => {
    const [level, limits] = [new MemoryLevel(), { maxPayloadWindowBytes: 2 ** 20 }];
    const first = await start(level, { limits });
    await say(first, 'many', 6, 100);
    await first.close();
    const { store } = await start(level, { limits });
    expect((await store.findRumors('lines')).map(({ head }) => head)).not.toContain(CHECKPOINT_HEAD);
  });
});

describe('a friend who was away gets from a directory with a checkpoint', () => {
  test('all rumors, if this version wrote it', async () => {
    await apart(today, lines('note', 600));
    expect(await heardByBob(600)).toEqual(new Set(lines('note', 600)));
  });

  test('all rumors but those of a damaged record', async () => {
    await apart(today, lines('first', 300), ['damaged'], lines('last', 300));
    const name = join(dir, 'ann/db/journal-0');
    const bytes = await readFile(name);
    bytes[bytes.indexOf('damaged')]! ^= 1;
    await writeFile(name, bytes);
    expect(await heardByBob(600)).toEqual(new Set([...lines('first', 300), ...lines('last', 300)]));
  });

  test('all rumors, if a crash has left half of it', async () => {
    await apart(today, lines('note', 600));
    const name = join(dir, 'ann/db/journal-0');
    const bytes = await readFile(name);
    await writeFile(name, bytes.subarray(0, bytes.length - 20_000));
    expect(await heardByBob(600)).toEqual(new Set(lines('note', 600)));
  });
});
