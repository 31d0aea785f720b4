import { cpSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Level } from 'level';
import { MemoryLevel } from 'memory-level';
import type { HearsayError } from '../../../src/base/errors.ts';
import { nodeLimits } from '../../../src/base/limits.ts';
import type { AnyLevel } from '../../../src/store/database/abstract-level-operations.ts';
import { logKey, SCHEMA_KEY, SCHEMA_VERSION } from '../../../src/store/database/key-layout.ts';
import type { StoreLocation } from '../../../src/store/database/open-database.ts';
import { setAside } from '../../../src/store/database/corruption-recovery.ts';
import type { Rescue } from '../../../src/store/database/corruption-report.ts';
import { withChecksum } from '../../../src/store/database/checksum.ts';
import { openStore } from '../../../src/store/open-store.ts';
import type { Store } from '../../../src/store/store.ts';
import { spawnFixture } from '../../support/child.ts';
import { AGENT, commit, event, numberBytes, replayed } from '../fixtures/events.ts';

const VIEW = { keyEncoding: 'view', valueEncoding: 'view' } as const;
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const open = (location: StoreLocation, damaged: (error: HearsayError) => void = () => undefined): Promise<Store> =>
  openStore(location, nodeLimits(), Date.now, { damaged });
const put = async (level: AnyLevel, key: Uint8Array, value: Uint8Array): Promise<void> =>
  level.put(key, withChecksum(key, value), VIEW);

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-open-'));
});
afterEach(async () => {
  await rm(dir, { recursive: true });
});

test('only its owner can read the database, whatever the mode of the directory', async () => {
  await mkdir(join(dir, 'db'), { mode: 0o755 });
  await chmod(dir, 0o755);
  await (await open({ dir })).close();
  expect((statSync(join(dir, 'db')).mode & 0o777).toString(8)).toBe(process.platform === 'win32' ? '666' : '700');
});

describe('a database in use', () => {
  const locked = { code: 'HEARSAY_LOCKED', field: 'dir' };

  test('a second process gets HEARSAY_LOCKED with the directory, until the first is gone', async () => {
    const holder = spawnFixture('store/fixtures/hold', [dir]);
    const { incarnation } = (await holder.next()) as { incarnation: string };
    await expect(open({ dir })).rejects.toMatchObject({ ...locked, value: dir });
    await expect(open({ dir })).rejects.toThrow('shows its process id');
    await holder.kill();
    const store = await open({ dir });
    expect(store.incarnation).toBe(incarnation);
    await store.close();
  });

  test('a second node in the same process gets HEARSAY_LOCKED, until the first is closed', async () => {
    const store = await open({ dir });
    await expect(open({ dir })).rejects.toMatchObject({ ...locked, value: dir });
    await expect(open({ dir })).rejects.toThrow('docs/guides/servers.md#hot-reloads');
    await store.close();
    await (await open({ dir })).close();
  });

  const attempt = (): Promise<unknown> => spawnFixture('store/fixtures/try-open', [dir]).next();

  test('a refused second node takes no lock away, however it spells the path', async () => {
    const store = await open({ dir });
    const other = `${dir}-link`;
    symlinkSync(dir, other, 'junction');
    try {
      for (const spelled of [dir, relative(process.cwd(), dir), join(dir, '.', 'db', '..'), other])
        await expect(open({ dir: spelled })).rejects.toMatchObject(locked);
      expect(await attempt()).toBe('HEARSAY_LOCKED');
    } finally {
      rmSync(other);
      await store.close();
    }
    expect(await attempt()).toBe('opened');
  });

  test('of two nodes that start at once, one gets the directory, and keeps it', async () => {
    const [first, second] = await Promise.allSettled([open({ dir }), open({ dir })]);
    expect([first.status, second.status].sort()).toEqual(['fulfilled', 'rejected']);
    expect(await attempt()).toBe('HEARSAY_LOCKED');
    for (const one of [first, second]) if (one.status === 'fulfilled') await one.value.close();
  });

  test('a refused node in a worker thread takes no lock away', async () => {
    const threads = spawnFixture('store/fixtures/two-threads', [dir]);
    expect(await threads.next()).toBe('HEARSAY_LOCKED');
    // macOS has no list of locks, so there the attempt gets as far as LevelDB.
    expect(await attempt()).toBe(process.platform === 'darwin' ? 'opened' : 'HEARSAY_LOCKED');
    await threads.kill();
  });

  test('a running node is never repaired, even if its files look damaged', async () => {
    const holder = spawnFixture('store/fixtures/hold', [dir]);
    await holder.next();
    rmSync(join(dir, 'db', 'CURRENT'));
    const files = readdirSync(join(dir, 'db'));
    await expect(open({ dir })).rejects.toMatchObject(locked);
    const next = open({ dir, wait: true });
    expect(await attempt()).toBe('HEARSAY_LOCKED');
    expect(readdirSync(join(dir, 'db'))).toEqual(files);
    await holder.kill();
    await (await next).close();
  });

  test('a process that a running node has started can take over from it', async () => {
    const store = await open({ dir });
    // It inherits the open files of this process.
    const successor = spawnFixture('store/fixtures/hold', [dir, 'wait']);
    expect(await attempt()).toBe('HEARSAY_LOCKED');
    await store.close();
    expect(await successor.next()).toEqual({ incarnation: store.incarnation });
    await successor.kill();
  });

  test('with `wait`, a second node starts once the first one is gone', async () => {
    const holder = spawnFixture('store/fixtures/hold', [dir]);
    const { incarnation } = (await holder.next()) as { incarnation: string };
    const second = open({ dir, wait: true });
    // Takes the same steps, and the second node has a head start.
    await expect(open({ dir })).rejects.toMatchObject(locked);
    await holder.kill();
    const store = await second;
    expect(store.incarnation).toBe(incarnation);
    await store.close();
  });

  test('a second node on a database that the caller opened gets HEARSAY_LOCKED, until the first is closed', async () => {
    const level = new MemoryLevel();
    const store = await open({ level });
    await expect(open({ level })).rejects.toMatchObject({ code: 'HEARSAY_LOCKED', field: 'store' });
    await store.close();
    expect(level.status).toBe('open');
    await (await open({ level })).close();
  });
});

describe.each(['classic-level', 'memory-level'] as const)('an unknown or damaged database, on %s', (kind) => {
  /** Puts entries into an empty database. */
  async function prepare(entries: readonly (readonly [Uint8Array, Uint8Array])[]): Promise<StoreLocation> {
    const level: AnyLevel = kind === 'memory-level' ? new MemoryLevel() : new Level(join(dir, 'db'));
    for (const [key, value] of entries) await level.put(key, value, VIEW);
    if (kind === 'memory-level') return { level };
    await level.close();
    return { dir };
  }

  async function entriesOf(location: StoreLocation): Promise<unknown[]> {
    const level: AnyLevel = 'level' in location ? location.level : new Level(join(dir, 'db'));
    const entries = await level.iterator(VIEW).all();
    if ('dir' in location) await level.close();
    return entries.map((entry: Uint8Array[]) => entry.map((each) => Buffer.from(each).toString('latin1')));
  }

  /**
   * Opens it twice, and returns the damage. A database that the caller opened is refused each time. A directory is
   * repaired or set aside, and works again.
   */
  async function damageOf(location: StoreLocation): Promise<unknown> {
    if ('level' in location) {
      await expect(open(location)).rejects.toMatchObject({ code: 'HEARSAY_STORE_DAMAGED' });
      return ((await open(location).catch((error: unknown) => error)) as HearsayError).value;
    }
    const told: HearsayError[] = [];
    await (await open(location, (error) => told.push(error))).close();
    await (await open(location, (error) => told.push(error))).close();
    expect(told.length).toBe(1);
    return (told[0]?.value as Rescue).found;
  }

  test('a database with a newer schema is refused and left as it is', async () => {
    const location = await prepare([
      [SCHEMA_KEY, bytes(String(SCHEMA_VERSION + 41))],
      [bytes('zzz'), bytes('of the future')],
    ]);
    const before = await entriesOf(location);
    await expect(open(location)).rejects.toMatchObject({
      code: 'HEARSAY_NEWER_SCHEMA',
      value: SCHEMA_VERSION + 41,
      message: expect.stringMatching(/schema 48.* 8 at most/),
    });
    expect(await entriesOf(location)).toEqual(before);
  });

  test('the database of another app is refused and left as it is', async () => {
    const location = await prepare([[bytes('user:1'), bytes('{}')]]);
    await expect(open(location)).rejects.toMatchObject({
      code: 'HEARSAY_BAD_CONFIG',
      field: 'store',
      rule: 'to be empty or a database of hearsay',
    });
    expect(await entriesOf(location)).toEqual([['user:1', '{}']]);
  });

  test.each(['', '0', '-1', '1.5', 'one', '1'.repeat(20)])(
    'a database with the schema version %p is damaged',
    async (version) => {
      const location = await prepare([[SCHEMA_KEY, bytes(version)]]);
      expect(await damageOf(location)).toBe('the schema version is not a number');
    },
  );

  test('a database without an incarnation is damaged', async () => {
    const location = await prepare([[SCHEMA_KEY, bytes(String(SCHEMA_VERSION))]]);
    expect(await damageOf(location)).toBe('the incarnation is missing');
  });

  test('a database with an incomplete batch of ids is damaged', async () => {
    const location = await prepare([]);
    await (await open(location)).close();
    const level: AnyLevel = 'level' in location ? location.level : new Level(join(dir, 'db'));
    await put(level, logKey({ bucket: 1, sequence: 1 }), new Uint8Array(17));
    if ('dir' in location) await level.close();
    expect(await damageOf(location)).toBe('a batch of ids has 17 bytes');
  });

  test('a database with an invalid key in its log is damaged', async () => {
    const location = await prepare([]);
    await (await open(location)).close();
    const level: AnyLevel = 'level' in location ? location.level : new Level(join(dir, 'db'));
    await put(level, logKey({ bucket: 1, sequence: 1 }).subarray(0, 5), new Uint8Array(36));
    if ('dir' in location) await level.close();
    expect(await damageOf(location)).toBe('a key in the log has 5 bytes');
  });
});

describe('damaged files', () => {
  const db = (): string => join(dir, 'db');
  const files = (pattern: RegExp): string[] =>
    readdirSync(db())
      .filter((file) => pattern.test(file))
      .map((file) => join(db(), file));

  /** The second start turns LevelDB's log into a table. */
  beforeEach(async () => {
    const store = await open({ dir });
    for (let n = 0; n < 200; n += 1) store.append(event(n), () => undefined);
    await store.close();
    await (await open({ dir })).close();
  });

  const flip = (file: string, at: (length: number) => number): void => {
    const content = readFileSync(file);
    content[at(content.length)]! ^= 0xff;
    writeFileSync(file, content);
  };
  const largest = (pattern: RegExp): string => files(pattern).sort((a, b) => statSync(b).size - statSync(a).size)[0]!;

  async function rescue(): Promise<{ told: Rescue[]; seen: number; saved: unknown }> {
    const told: Rescue[] = [];
    const store = await open({ dir }, ({ code, value }) => {
      expect(code).toBe('HEARSAY_STORE_DAMAGED');
      told.push(value as Rescue);
    });
    const saved = (await store.readAgent(AGENT))?.saved.get('count');
    await commit(store, event(1_000));
    const seen = store.seenCount;
    await store.close();
    // It is repaired for good.
    const again = await open({ dir }, () =>
      told.push({ found: 'again', outcome: 'repaired', lost: [], kept: undefined }),
    );
    expect(again.seenCount).toBe(seen);
    await again.close();
    return { told, seen: seen - 1, saved };
  }

  test.each([
    { name: 'CURRENT missing', says: /CURRENT is missing/, damage: () => rmSync(join(db(), 'CURRENT')) },
    { name: 'CURRENT with garbage', says: /CURRENT/, damage: () => writeFileSync(join(db(), 'CURRENT'), 'x') },
    {
      name: 'MANIFEST missing',
      says: /MANIFEST-[0-9]+ is missing/,
      damage: () => files(/MANIFEST/).forEach((file) => rmSync(file)),
    },
    {
      name: 'a byte of MANIFEST flipped',
      says: /checksum mismatch/,
      damage: () => files(/MANIFEST/).forEach((file) => flip(file, (length) => length >> 1)),
    },
  ])('$name: the database is repaired without loss, and the damage is reported', async ({ damage, says }) => {
    expect(files(/\.ldb$/).length).toBeGreaterThan(0);
    damage();
    const { told, ...left } = await rescue();
    expect(told).toEqual([{ found: expect.stringMatching(says), outcome: 'repaired', lost: [], kept: undefined }]);
    expect(left).toEqual({ seen: 200, saved: numberBytes(199) });
  });

  test('a truncated table is repaired as far as possible or the database is set aside, and the loss is reported', async () => {
    truncateSync(largest(/\.ldb$/), 1_000);
    const { told } = await rescue();
    expect(told).toEqual([
      {
        found: expect.stringMatching(/ldb/),
        outcome: expect.stringMatching(/repaired|set-aside/),
        lost: expect.arrayContaining([expect.anything()]),
        kept: expect.stringContaining(dir),
      },
    ]);
  });

  test('a database without its only table, its journal and the copy of its header is set aside under a dated name', async () => {
    files(/\.ldb$|^journal-|^header-copy$/).forEach((file) => rmSync(file));
    const { told, seen } = await rescue();
    expect([told.length, told[0]?.outcome, seen]).toEqual([1, 'set-aside', 0]);
    expect(told[0]?.kept).toMatch(/db\.damaged-[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9-]+Z$/);
    expect(readdirSync(told[0]?.kept ?? '').length).toBeGreaterThan(0);
  });

  test('a flipped byte anywhere in a table is found and reported, and the journal brings back what was lost', async () => {
    const found: unknown[] = [];
    for (const part of [0.1, 0.3, 0.5, 0.7, 0.9]) {
      const copy = join(dir, `copy-${part}`);
      cpSync(db(), join(copy, 'db'), { recursive: true });
      const table = readdirSync(join(copy, 'db')).find((file) => file.endsWith('.ldb'))!;
      flip(join(copy, 'db', table), (length) => Math.floor(length * part));
      const told: Rescue[] = [];
      const store = await open({ dir: copy }, ({ value }) => told.push(value as Rescue));
      expect(told.length).toBe(1);
      expect(told[0]?.lost.length).toBeGreaterThan(0);
      found.push([told[0]!.outcome, store.seenCount, (await store.readAgent(AGENT))?.saved.get('count')]);
      await store.close();
    }
    expect(found).toEqual(Array.from({ length: 5 }, () => ['repaired', 200, numberBytes(199)]));
  });

  test('a missing log file is found, though LevelDB does not notice', async () => {
    files(/\.log$/).forEach((file) => rmSync(file));
    const { told, seen } = await rescue();
    expect([told.map(({ found }) => found), seen]).toEqual([['the log file is missing'], 200]);
  });

  test('if LevelDB leaves out log entries because of a flipped byte, they are reported, and the journal brings them back', async () => {
    const store = await open({ dir });
    for (let n = 200; n < 300; n += 1) {
      // LevelDB leaves out blocks of 32 KiB, and has to find some behind the damage.
      await commit(store, { ...event(n), saves: [{ key: String(n), value: new Uint8Array(2_000) }] });
      await replayed(store, AGENT);
    }
    await store.close();
    flip(largest(/\.log$/), (length) => length >> 1);
    const told: Rescue[] = [];
    const after = await open({ dir }, ({ value }) => told.push(value as Rescue));
    expect(told).toEqual([
      {
        found: expect.stringMatching(/dropping [0-9]+ bytes/),
        outcome: 'repaired',
        lost: ['perhaps some of the last commits'],
        kept: join(db(), 'lost'),
      },
    ]);
    expect([after.seenCount, (await after.readAgent(AGENT))?.saved.size]).toEqual([300, 101]);
    await after.close();
  });

  test('damaged bytes in the middle of the journal cost rumors only, and are reported once', async () => {
    const store = await open({ dir });
    await commit(store, { agent: 'b', rumors: [new Uint8Array(2_000)] });
    await commit(store, event(199));
    await store.close();
    flip(files(/journal/)[0]!, (length) => length - 1_500);
    const { told, ...left } = await rescue();
    expect(told).toEqual([
      {
        found: expect.stringMatching(/^[0-9]+ damaged bytes in the journal$/),
        outcome: 'repaired',
        lost: ['some rumors, and perhaps some of the last commits'],
        kept: join(db(), 'lost'),
      },
    ]);
    expect(left).toEqual({ seen: 200, saved: numberBytes(199) });
  });

  test('a database that cannot be opened now stays as it is, and is whole later', async () => {
    const last = Number(/[0-9]+/.exec(readFileSync(join(db(), 'CURRENT'), 'latin1'))![0]);
    // LevelDB cannot write its next manifest.
    const blocks = Array.from({ length: 20 }, (_, n) =>
      join(db(), `MANIFEST-${String(last + 1 + n).padStart(6, '0')}`),
    );
    for (const block of blocks) await mkdir(block);
    await expect(open({ dir })).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    expect(readdirSync(dir)).toEqual(['db']);
    for (const block of blocks) rmSync(block, { recursive: true });
    const told: HearsayError[] = [];
    const store = await open({ dir }, (error) => told.push(error));
    expect([store.seenCount, told]).toEqual([200, []]);
    await store.close();
  });

  test('a database is set aside only if a new one can be made', async () => {
    const files = readdirSync(db());
    const full = new Error('the disk is full');
    await expect(setAside(dir, 'a fault', 0, () => Promise.reject(full))).rejects.toBe(full);
    expect([readdirSync(dir), readdirSync(db())]).toEqual([['db'], files]);
  });

  test('a file in the place of the directory is reported as HEARSAY_STORE_FAILED, not as damage', async () => {
    await writeFile(join(dir, 'file'), '');
    await expect(open({ dir: join(dir, 'file') })).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  });
});

test('a node whose first start was killed halfway through creating LevelDB starts again', async () => {
  await mkdir(join(dir, 'db'));
  await writeFile(join(dir, 'db', 'MANIFEST-000001'), '');
  await writeFile(join(dir, 'db', 'LOCK'), '');
  const store = await open({ dir });
  expect(store.seenCount).toBe(0);
  await store.close();
});
