/** What happens after a failed write, on a real LevelDB. */
import { readdirSync, renameSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Level } from 'level';
import { MemoryLevel } from 'memory-level';
import { save, wait } from '../../../src/base/agent.ts';
import { nodeLimits } from '../../../src/base/limits.ts';
import type { AnyLevel, Database } from '../../../src/store/database/abstract-level-operations.ts';
import { Reopener } from '../../../src/store/database/reopener.ts';
import { JournalFile } from '../../../src/store/journal/journal-file.ts';
import { openStore } from '../../../src/store/open-store.ts';
import type { Store } from '../../../src/store/store.ts';
import { loneHost } from '../../support/lone-host.ts';
import { AGENT, commit, event, replayed, stateAfter } from '../fixtures/events.ts';

const open = (level: AnyLevel): Promise<Store> => openStore({ level }, nodeLimits(), Date.now);

/** Makes the next calls of a method fail. */
function failNext(level: object, method: 'batch' | 'del' | 'open', times: number): void {
  const real = (level as Record<string, (...args: unknown[]) => Promise<void>>)[method]!;
  let left = times;
  Object.assign(level, {
    [method]: (...args: unknown[]) => {
      if (left === 0) return real.apply(level, args);
      left -= 1;
      return Promise.reject(new Error('no space left on device'));
    },
  });
}

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-renewal-'));
});
afterEach(async () => {
  await rm(dir, { recursive: true });
});

describe('a LevelDB that the caller opened', () => {
  let level: Level<unknown, unknown>;
  beforeEach(() => {
    level = new Level<unknown, unknown>(dir);
  });
  afterEach(() => level.close());
  const logs = (): readonly string[] => readdirSync(dir).filter((file) => file.endsWith('.log'));

  test('after a failed write, nothing is written to the same log again', async () => {
    const store = await open(level);
    await commit(store, event(1));
    const broken = logs();
    failNext(level, 'batch', 2);
    await expect(commit(store, event(2))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    await commit(store, event(3));
    expect(logs().filter((log) => broken.includes(log))).toEqual([]);
    await store.close();
  });

  test('a write that fails once is written again, and nobody notices', async () => {
    const store = await open(level);
    failNext(level, 'batch', 1);
    await commit(store, event(1));
    expect(await store.readAgent(AGENT)).toEqual(stateAfter(1));
    await store.close();
  });

  test('if LevelDB takes nothing even then, the node reopens it, but not one that it shares', async () => {
    let closed = 0;
    level.on('closed', () => (closed += 1));
    const shared = level.sublevel('node');
    const inShared = await open(shared);
    failNext(shared, 'batch', 1);
    failNext(level, 'del', 1);
    await expect(commit(inShared, event(1))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    await inShared.close();
    expect(closed).toBe(0);
    await level.clear();
    const store = await open(level);
    failNext(level, 'batch', 1);
    failNext(level, 'del', 1);
    await commit(store, event(1));
    expect([closed, await store.readAgent(AGENT)]).toEqual([1, stateAfter(1)]);
    await store.close();
  });

  test('if somebody empties it while a node runs, everything is written again', async () => {
    const { host, store, close } = await loneHost({ level });
    await host.run('app', { onPoke: ({ mark, data }) => [save(mark, data), wait(`/${mark}`, 60_000)] });
    await host.poke('app', 'before', 1);
    store.writeMeta('book', Uint8Array.of(7));
    await replayed(store, 'app');
    await level.clear();
    failNext(level, 'batch', 1);
    await host.poke('app', 'after', 2);
    await close();
    const again = await open(level);
    const { saved, timers } = (await again.readAgent('app'))!;
    expect([[...saved.keys()].sort(), [...timers.keys()].sort()]).toEqual([
      ['after', 'before'],
      ['/after', '/before'],
    ]);
    expect([again.incarnation, await again.readMeta('book')]).toEqual([store.incarnation, Uint8Array.of(7)]);
    await again.close();
  });

  test('two nodes cannot use the same sublevel, and can use two', async () => {
    const first = await open(level.sublevel('ann').sublevel('node'));
    await expect(open(level.sublevel('ann').sublevel('node'))).rejects.toMatchObject({ code: 'HEARSAY_LOCKED' });
    await (await open(level.sublevel('bob').sublevel('node'))).close();
    await first.close();
    await (await open(level.sublevel('ann').sublevel('node'))).close();
  });
});

test('the error for a database of an old `abstract-level` says which one to use', async () => {
  const level = new MemoryLevel<unknown, unknown>();
  const missing = Object.assign(new Error('NotFound: '), { code: 'LEVEL_NOT_FOUND' });
  Object.assign(level, { get: () => Promise.reject(missing) });
  await expect(open(level)).rejects.toMatchObject({
    code: 'HEARSAY_BAD_CONFIG',
    message: expect.stringContaining('`level` 9'),
  });
});

describe('the LevelDB of a directory', () => {
  let db: Database;
  let renewal: Reopener;
  beforeEach(async () => {
    db = new Level<unknown, unknown>(dir);
    await db.open();
    renewal = new Reopener(db, dir);
  });
  afterEach(() => db.close());

  test('while it is reopened, the journal acknowledges nothing', async () => {
    const journal = new JournalFile(dir, 1_000_000, false, 1, renewal);
    await journal.open(0, () => {
      throw new Error('the journal is new');
    });
    const statuses: string[] = [];
    const write = (): Promise<Error | undefined> =>
      new Promise((resolve) =>
        journal.write({ operations: [], ids: new Uint8Array(36), rumors: [] }, (error) => {
          statuses.push(db.status);
          resolve(error);
        }),
      );
    const renewed = renewal.run();
    expect(await write()).toBeUndefined();
    await renewed;
    expect(await write()).toBeUndefined();
    failNext(db, 'open', 1);
    await expect(renewal.run()).rejects.toThrow('no space');
    expect(await write()).toMatchObject({ message: expect.stringContaining('no space') });
    await renewal.run();
    expect(await write()).toBeUndefined();
    expect(statuses).toEqual(['open', 'open', 'closed', 'open']);
    await journal.close();
  });

  test('a database that cannot be seen for a moment is not replaced by a new one', async () => {
    const close = db.close.bind(db);
    const [current, hidden] = [join(dir, 'CURRENT'), join(dir, 'hidden')];
    db.close = async () => {
      await close();
      renameSync(current, hidden);
    };
    await expect(renewal.run()).rejects.toThrow();
    db.close = close;
    expect(readdirSync(dir)).not.toContain('CURRENT');
    renameSync(hidden, current);
    await renewal.run();
    expect(db.status).toBe('open');
  });

  test('if another node has used the directory meanwhile, it is not taken back', async () => {
    failNext(db, 'open', 1);
    await expect(renewal.run()).rejects.toThrow('no space');
    const other = new Level(dir);
    await other.open();
    await other.close();
    await expect(renewal.run()).rejects.toThrow('another node has used the directory');
    await expect(renewal.absence).rejects.toThrow('another node has used the directory');
  });
});
