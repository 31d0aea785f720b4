/**
 * Runs the same tests on classic-level, in a directory, and on memory-level, which stays open when the store restarts.
 */
import { cp, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { MAX_SEEN_IDS, type PeerId } from '../../src/base/ids.ts';
import type { HearsayError } from '../../src/base/errors.ts';
import { nodeLimits, type NodeLimits } from '../../src/base/limits.ts';
import { BUCKET_MS, LOG_END, LOG_START, logKey } from '../../src/store/database/key-layout.ts';
import type { StoreLocation } from '../../src/store/database/open-database.ts';
import { CHECKSUM_BYTES } from '../../src/store/database/checksum.ts';
import { openStore } from '../../src/store/open-store.ts';
import { ID_RECORD_BYTES } from '../../src/store/seen/id-record.ts';
import type { EventChanges, Remembered, Store } from '../../src/store/store.ts';
import { AGENT, commit, event, idOf, numberBytes, replayed, rumorsOf, stateAfter } from './fixtures/events.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const VIEW = { keyEncoding: 'view', valueEncoding: 'view' } as const;

interface Faulty {
  readonly level: MemoryLevel;
  /** The batches so far, with the first letter of each key. */
  readonly batches: string[];
  /** Whether a batch with these letters fails. */
  fails: (letters: string) => boolean;
}

function faultyLevel(): Faulty {
  const level = new MemoryLevel();
  const batch = level.batch.bind(level) as (operations: unknown[], options: object) => Promise<void>;
  const faulty: Faulty = { level, batches: [], fails: () => false };
  const failing = async (operations: { key: Uint8Array }[], options: object): Promise<void> => {
    const letters = operations.map(({ key }) => String.fromCharCode(key[0]!)).join('');
    faulty.batches.push(letters);
    if (faulty.fails(letters)) throw new Error('no space left on device');
    await batch(operations, options);
  };
  level.batch = failing as unknown as typeof level.batch;
  return faulty;
}

/** Makes a place for a store, and a function that removes it. */
const places = {
  'classic-level': async () => {
    const dir = await mkdtemp(join(tmpdir(), 'hearsay-store-'));
    return { place: { dir: join(dir, 'node') }, clean: () => rm(dir, { recursive: true }) };
  },
  'memory-level': () => Promise.resolve({ place: { level: new MemoryLevel() }, clean: () => Promise.resolve() }),
};

// Closed and cleaned up after each test.
const opened: Store[] = [];
const cleaners: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const store of opened.splice(0)) await store.close();
  for (const clean of cleaners.splice(0)) await clean();
});

async function open(
  location: StoreLocation,
  given: Partial<NodeLimits> = {},
  now: () => number = () => DAY_MS * 20_000,
): Promise<Store> {
  const store = await openStore(location, nodeLimits(given), now);
  opened.push(store);
  return store;
}

/** Does at once what happens within seconds. */
async function intoDatabase(store: Store): Promise<void> {
  await replayed(store, 'nobody');
}

/** How many ids the groups in the database have. */
async function ids(level: MemoryLevel): Promise<number[]> {
  const values = await level.values<Uint8Array, Uint8Array>({ gte: logKey(LOG_START), lt: LOG_END, ...VIEW }).all();
  return values.map((value) => (value.length - CHECKSUM_BYTES) / ID_RECORD_BYTES);
}

const seen = (n: number, hops = 1, delivered = true, relayed = false): Remembered => ({
  id: idOf(n),
  hops,
  delivered,
  relayed,
});
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

describe.each(['classic-level', 'memory-level'] as const)('the store on %s', (kind) => {
  async function somewhere(): Promise<StoreLocation> {
    const { place: location, clean } = await places[kind]();
    cleaners.push(clean);
    return location;
  }

  /** Opens a copy of what is on disk now, as if the process had been killed. */
  async function crash(location: StoreLocation): Promise<Store> {
    const copy = await somewhere();
    if ('dir' in location && 'dir' in copy) await cp(location.dir, copy.dir, { recursive: true });
    if ('level' in location && 'level' in copy)
      for await (const [key, value] of location.level.iterator(VIEW)) await copy.level.put(key, value, VIEW);
    return open(copy);
  }

  async function reopen(
    store: Store,
    location: StoreLocation,
    given: Partial<NodeLimits> = {},
    now?: () => number,
  ): Promise<Store> {
    await store.close();
    return open(location, given, now);
  }

  test('state, ids and rumors survive a crash, before the database has them and afterwards', async () => {
    const location = await somewhere();
    const store = await open(location);
    const parts = [[numberBytes(1), numberBytes(2)], [numberBytes(3)]];
    const positions = [
      await commit(store, { ...event(1), rumors: parts[0]! }),
      await commit(store, { ...event(2), rumors: parts[1]! }),
    ];
    await commit(store, { agent: 'b', remember: [seen(3)] });
    const expectAll = async (after: Store): Promise<void> => {
      expect(await after.readAgent(AGENT)).toEqual(stateAfter(2));
      expect([after.seenCount, after.seen(idOf(2))]).toEqual([3, { hops: 2, delivered: true, relayed: false }]);
      const found = await rumorsOf(after, AGENT);
      expect(found).toEqual(
        parts.map((part, i) => ({ part: new Uint8Array(Buffer.concat(part)), position: positions[i] })),
      );
      // An agent that starts again gets the same.
      expect(await rumorsOf(after, AGENT)).toEqual(found);
      expect(await new Promise((resolve) => after.readRumor(positions[0]! + 4, 4, resolve))).toEqual(numberBytes(2));
      // A new agent does not take over another one's ids.
      await commit(after, { agent: 'c', remember: [seen(4)] });
      expect([await replayed(after, AGENT), await replayed(after, 'b'), await replayed(after, 'c')]).toEqual([
        [idOf(1), idOf(2)],
        [idOf(3)],
        [idOf(4)],
      ]);
    };
    await expectAll(await crash(location));
    await intoDatabase(store);
    await expectAll(await crash(location));
    await expectAll(await reopen(store, location));
  });

  test('past `maxPayloadWindowBytes` the oldest rumors can be dropped, and nothing else is lost with them', async () => {
    const location = await somewhere();
    const store = await open(location, { maxPayloadWindowBytes: 20_000 });
    await commit(store, event(1));
    const positions: number[] = [];
    while (store.rumorsToDrop === undefined)
      positions.push((await commit(store, { agent: 'b', rumors: [new Uint8Array(1_000)] }))!);
    expect(positions.length).toBeGreaterThan(20);
    const from = store.rumorsToDrop;
    // Later rumors do not move the mark, and a second call drops nothing more.
    positions.push((await commit(store, { agent: 'b', rumors: [new Uint8Array(1_000)] }))!);
    await Promise.all([store.dropRumors(from), store.dropRumors(from)]);
    expect(store.rumorsToDrop).toBeUndefined();
    const after = await crash(location);
    expect((await rumorsOf(after, 'b')).map(({ position }) => position)).toEqual(
      positions.filter((position) => position >= from),
    );
    expect(await after.readAgent(AGENT)).toEqual(stateAfter(1));
  });

  test.each([
    { first: 'a rumor', rumors: [new Uint8Array(1)], isNeeded: true },
    { first: 'a value', rumors: [], isNeeded: false },
  ])('a start drops old parts of the journal, unless they have rumors: $first', async ({ rumors, isNeeded }) => {
    const location = await somewhere();
    const limits = { maxPayloadWindowBytes: 20_000 };
    const store = await open(location, limits);
    await commit(store, { agent: 'b', rumors });
    const save = (i: number): EventChanges => ({
      ...event(i),
      saves: [{ key: 'count', value: new Uint8Array(1_000) }],
    });
    for (let i = 0; store.rumorsToDrop === undefined; i += 1) await commit(store, save(i));
    const after = await reopen(store, location, limits);
    expect(after.rumorsToDrop !== undefined).toBe(isNeeded);
    expect((await after.readAgent(AGENT))?.saved.get('count')).toEqual(new Uint8Array(1_000));
    expect(await rumorsOf(after, 'b')).toHaveLength(rumors.length);
  });

  test('an agent that ran without saving anything has an empty state, and one that never ran has none', async () => {
    const location = await somewhere();
    const before = await open(location);
    await commit(before, { agent: 'idle' });
    expect(await before.readAgent('idle')).toEqual({ saved: new Map(), timers: new Map(), handed: 0 });
    const store = await reopen(before, location);
    expect([await store.readAgent('idle'), await store.readAgent('never'), await store.readAgent('')]).toEqual([
      { saved: new Map(), timers: new Map(), handed: 0 },
      undefined,
      undefined,
    ]);
  });

  test('if a group changes a value or timer several times, the last change counts', async () => {
    const location = await somewhere();
    const before = await open(location);
    await commit(before, {
      agent: 'a',
      saves: [
        { key: 'x', value: numberBytes(1) },
        { key: 'y', value: numberBytes(1) },
      ],
      timers: [
        { wire: 'w', atMs: 1 },
        { wire: 'v', atMs: 1.5 },
      ],
    });
    before.append(
      { agent: 'a', saves: [{ key: 'x', value: numberBytes(2) }], timers: [{ wire: 'w', atMs: undefined }] },
      () => undefined,
    );
    before.append(
      {
        agent: 'a',
        saves: [
          { key: 'y', value: undefined },
          { key: 'x', value: undefined },
          { key: 'x', value: numberBytes(3) },
        ],
      },
      () => undefined,
    );
    const state = { saved: new Map([['x', numberBytes(3)]]), timers: new Map([['v', 1.5]]), handed: 0 };
    expect(await before.readAgent('a')).toEqual(state);
    const store = await reopen(before, location);
    expect(await store.readAgent('a')).toEqual(state);
  });

  test('agent names, keys and wires may be any strings, and never collide', async () => {
    const location = await somewhere();
    const store = await open(location);
    const names = ['', 'a', 'a\0', 'aa', '\ud800', '\ud801', 'ü', '😀'];
    for (const name of names) {
      const saves = names.map((key) => ({
        key,
        value: new TextEncoder().encode(`${names.indexOf(name)} ${names.indexOf(key)}`),
      }));
      await commit(store, {
        agent: name,
        saves,
        timers: names.map((wire) => ({ wire, atMs: names.indexOf(name) })),
        rumors: [numberBytes(names.indexOf(name))],
      });
    }
    const after = await reopen(store, location);
    for (const name of names) {
      const state = await after.readAgent(name);
      expect((await rumorsOf(after, name)).map(({ part }) => part)).toEqual([numberBytes(names.indexOf(name))]);
      expect([...(state?.saved ?? [])].map(([key, value]) => [key, new TextDecoder().decode(value)])).toHaveLength(
        names.length,
      );
      for (const key of names)
        expect(new TextDecoder().decode(state?.saved.get(key))).toBe(`${names.indexOf(name)} ${names.indexOf(key)}`);
      expect(new Set(state?.timers.values())).toEqual(new Set([names.indexOf(name)]));
    }
  });

  test('an id keeps its highest hops and its flags, also over restarts', async () => {
    const location = await somewhere();
    let store = await open(location);
    await commit(store, { agent: 'a', remember: [seen(1, 3, false, true)] });
    store = await reopen(store, location);
    await commit(store, { agent: 'a', remember: [seen(1, 2, true, false)] });
    expect(store.seen(idOf(1))).toEqual({ hops: 3, delivered: true, relayed: true });
    store = await reopen(store, location);
    expect([store.seen(idOf(1)), store.seenCount]).toEqual([{ hops: 3, delivered: true, relayed: true }, 1]);
  });

  test('an id enters the seen-set when its write has succeeded', async () => {
    const store = await open(await somewhere());
    store.append({ agent: 'a', remember: [seen(2)] }, () => undefined);
    expect([store.seen(idOf(2)), store.seenCount]).toEqual([undefined, 0]);
    await store.flush();
    expect([store.seen(idOf(2))?.hops, store.seenCount]).toEqual([1, 1]);
  });

  test('events are acknowledged in the order of their calls, over several groups', async () => {
    const store = await open(await somewhere());
    const order: number[] = [];
    for (const n of range(0, 300)) {
      store.append({ agent: 'a', saves: [{ key: 'k', value: new Uint8Array(3_000) }] }, () => order.push(n));
      if (n % 50 === 0) await new Promise(setImmediate);
    }
    await store.flush();
    expect(order).toEqual(range(0, 300));
  });

  test('a node-wide value can be read at once and after a restart, and belongs to no agent', async () => {
    const location = await somewhere();
    const before = await open(location);
    before.writeMeta('pals', numberBytes(1));
    expect([await before.readMeta('pals'), await before.readMeta('other')]).toEqual([numberBytes(1), undefined]);
    before.writeMeta('pals', numberBytes(2));
    await before.flush();
    const store = await reopen(before, location);
    expect([await store.readMeta('pals'), await store.readAgent('pals')]).toEqual([numberBytes(2), undefined]);
  });

  test('a database keeps its incarnation, and another database has another one', async () => {
    const location = await somewhere();
    const before = await open(location);
    const store = await reopen(before, location);
    expect(store.incarnation).toMatch(/^[0-9a-f]{32}$/);
    expect(store.incarnation).toBe(before.incarnation);
    expect((await open(await somewhere())).incarnation).not.toBe(store.incarnation);
  });

  test('closing writes what was appended, is safe to repeat, and makes later calls fail with HEARSAY_CLOSED', async () => {
    const location = await somewhere();
    const before = await open(location);
    const settled: unknown[] = [];
    before.append({ agent: 'a', remember: [seen(1)] }, (error) => settled.push(error));
    before.writeMeta('m', numberBytes(1));
    const closing = [before.close(), before.close()];
    before.append({ agent: 'a', remember: [seen(2)] }, (error) => settled.push((error as { code?: string }).code));
    const closed = expect.objectContaining({ code: 'HEARSAY_CLOSED' });
    expect(() => before.writeMeta('m', numberBytes(2))).toThrow(closed);
    await Promise.all(closing);
    await before.close();
    await before.flush();
    expect(settled).toEqual([undefined, 'HEARSAY_CLOSED']);
    for (const read of [before.readMeta('m'), before.readAgent('a'), replayed(before, 'a')])
      await expect(read).rejects.toEqual(closed);
    const store = await open(location);
    expect([store.seen(idOf(1))?.hops, store.seen(idOf(2)), await store.readMeta('m')]).toEqual([
      1,
      undefined,
      numberBytes(1),
    ]);
  });

  describe('the bounds of the seen-set', () => {
    test('past `maxSeen` the oldest ids are forgotten, in RAM and after a restart', async () => {
      const location = await somewhere();
      const before = await open(location, { maxSeen: 100 });
      for (const n of range(0, 250)) before.append({ agent: 'a', remember: [seen(n)] }, () => undefined);
      await before.flush();
      expect([before.seenCount, before.seen(idOf(149)), before.seen(idOf(150))?.hops]).toEqual([100, undefined, 1]);
      const store = await reopen(before, location, { maxSeen: 100 });
      expect([store.seenCount, store.seen(idOf(149)), store.seen(idOf(150))?.hops]).toEqual([100, undefined, 1]);
    });

    test('ids that are forgotten also leave the disk, without a restart', async () => {
      const location = await somewhere();
      const before = await open(location, { maxSeen: 128 });
      for (const n of range(0, 2_000)) {
        before.append({ agent: 'a', remember: [seen(n)] }, () => undefined);
        if (n % 20 === 0) await intoDatabase(before);
      }
      const store = await reopen(before, location, { maxSeen: 1_000_000 });
      expect(store.seenCount).toBeGreaterThanOrEqual(128);
      // There may be more: two ids of a step, those of a group, and those that came while the last delete ran.
      expect(store.seenCount).toBeLessThan(1_000);
    });

    /** Restarts the store several times, since each start expires only six hours more. */
    async function settle(
      store: Store,
      location: StoreLocation,
      given: Partial<NodeLimits>,
      now: () => number,
      steps: number,
    ): Promise<Store> {
      for (let i = 0; i < steps; i += 1) store = await reopen(store, location, given, now);
      return store;
    }

    // test/rules.md#once
    test('ids expire at a start, after their time rounded up to six hours', async () => {
      const location = await somewhere();
      let now = DAY_MS * 20_000;
      let store = await open(location, {}, () => now);
      await commit(store, { agent: 'a', remember: [seen(1)] });
      await intoDatabase(store);
      now += DAY_MS;
      await commit(store, { agent: 'a', remember: [seen(2)] });
      now += 13 * DAY_MS;
      store = await reopen(store, location, {}, () => now);
      expect(store.seenCount).toBe(2);
      now += BUCKET_MS;
      store = await settle(store, location, {}, () => now, 15 * 4);
      expect([store.seen(idOf(1)), store.seen(idOf(2))?.hops]).toEqual([undefined, 1]);
      // It has left the disk, too: a longer retention does not bring it back.
      store = await reopen(store, location, { seenRetentionMs: 100 * DAY_MS }, () => now);
      expect([store.seen(idOf(1)), store.seen(idOf(2))?.hops]).toEqual([undefined, 1]);
    });

    test('ids that come after the clock was set back expire with the latest ones before it', async () => {
      const location = await somewhere();
      let now = DAY_MS * 20_000;
      let store = await open(location, {}, () => now);
      await commit(store, { agent: 'a', remember: [seen(1)] });
      await intoDatabase(store);
      now -= 5 * DAY_MS;
      await commit(store, { agent: 'a', remember: [seen(2)] });
      await intoDatabase(store);
      now += 18 * DAY_MS;
      store = await settle(store, location, {}, () => now, 14 * 4);
      expect(store.seenCount).toBe(2);
      now += DAY_MS + BUCKET_MS;
      store = await settle(store, location, {}, () => now, 5);
      expect(store.seenCount).toBe(0);
    });

    test('no id expires when the clock jumps a day ahead and back', async () => {
      const location = await somewhere();
      let now = DAY_MS * 20_000;
      let store = await open(location, {}, () => now);
      await commit(store, event(1));
      await intoDatabase(store);
      now += DAY_MS + 2 * BUCKET_MS;
      await commit(store, event(2));
      store = await settle(store, location, {}, () => now, 2);
      expect(store.seenCount).toBe(2);
      now -= DAY_MS;
      await commit(store, event(3));
      store = await settle(store, location, {}, () => now, 4);
      expect(store.seenCount).toBe(3);
    });
  });

  test('a limit that is too high for the arrays is refused by name', async () => {
    const location = await somewhere();
    await expect(open(location, { maxSeen: MAX_SEEN_IDS + 1 })).rejects.toMatchObject({
      code: 'HEARSAY_BAD_CONFIG',
      field: 'limits.maxSeen',
      value: MAX_SEEN_IDS + 1,
    });
  });
});

describe('the writes of a store', () => {
  test('a group is one record of the journal, and the database gets the last change of each key and all ids at once', async () => {
    const faulty = faultyLevel();
    const store = await open({ level: faulty.level });
    for (const n of range(1, 101)) store.append(event(n), () => undefined);
    await store.flush();
    await commit(store, event(101));
    await intoDatabase(store);
    await intoDatabase(store);
    // The first two batches write the header. The agent has a number, a value, a timer, and its place in the rumors.
    // The journal has two places.
    expect(faulty.batches.slice(2)).toEqual(['j', 'j', 'aaaamms']);
  });

  test('if a group cannot be written, all its events fail and nothing of it is on disk or in the seen-set', async () => {
    const faulty = faultyLevel();
    const { level } = faulty;
    let store = await open({ level });
    faulty.fails = () => true;
    const failed = [commit(store, event(2)), commit(store, event(3))];
    for (const each of failed)
      await expect(each).rejects.toMatchObject({
        code: 'HEARSAY_STORE_FAILED',
        message: '2 events could not be written: no space left on device',
      });
    expect([store.seen(idOf(2))?.delivered, await store.readAgent(AGENT)]).toEqual([undefined, undefined]);
    faulty.fails = () => false;
    // The agent is registered by the first group that can be written.
    await commit(store, event(4));
    await store.close();
    store = await open({ level });
    expect([2, 3, 4].map((n) => store.seen(idOf(n))?.delivered)).toEqual([undefined, undefined, true]);
    expect(await store.readAgent(AGENT)).toEqual(stateAfter(4));
  });

  test('a node-wide value survives a failed write, and a full disk is not asked again until there is more to write', async () => {
    const faulty = faultyLevel();
    const { level } = faulty;
    const store = await open({ level });
    faulty.fails = () => true;
    store.writeMeta('m', numberBytes(1));
    await store.flush();
    const { length } = faulty.batches;
    for (let turns = 0; turns < 10; turns += 1) await new Promise(setImmediate);
    expect([faulty.batches.length, await store.readMeta('m')]).toEqual([length, numberBytes(1)]);
    faulty.fails = () => false;
    await store.close();
    expect(await (await open({ level })).readMeta('m')).toEqual(numberBytes(1));
  });

  test('whoever opened the store hears that the database takes nothing', async () => {
    const faulty = faultyLevel();
    const told: string[] = [];
    const damaged = ({ code }: HearsayError): void => void told.push(code);
    const store = await openStore({ level: faulty.level }, nodeLimits(), Date.now, { damaged });
    // The journal still works.
    faulty.fails = (letters) => !letters.startsWith('j');
    store.writeMeta('m', numberBytes(1));
    await store.flush();
    await store.close();
    expect(told).toEqual(['HEARSAY_STORE_FAILED']);
  });

  test('a store that closes on a full disk writes nothing afterwards', async () => {
    const faulty = faultyLevel();
    const store = await open({ level: faulty.level });
    await commit(store, event(1));
    faulty.fails = () => true;
    await store.close();
    const { length } = faulty.batches;
    store.commit();
    await new Promise((resolve) => setTimeout(resolve, 0));
    expect(faulty.batches.length).toBe(length);
  });

  test('while only the journal can be written, nothing is lost, and reads return what was acknowledged', async () => {
    const faulty = faultyLevel();
    const { level } = faulty;
    let store = await open({ level });
    faulty.fails = (letters) => letters !== 'j';
    await commit(store, event(1));
    await intoDatabase(store);
    store.writeMeta('m', numberBytes(1));
    await commit(store, event(2));
    await intoDatabase(store);
    expect([await store.readAgent(AGENT), await store.readMeta('m')]).toEqual([stateAfter(2), numberBytes(1)]);
    await store.close();
    store = await open({ level });
    expect([await store.readAgent(AGENT), await store.readMeta('m'), store.seenCount]).toEqual([
      stateAfter(2),
      numberBytes(1),
      2,
    ]);
    faulty.fails = () => false;
    await intoDatabase(store);
    expect(await ids(level)).toEqual([2]);
  });
});

describe('merging the log of ids', () => {
  test('every hour, the groups of earlier six hours are merged, with one record for each id', async () => {
    jest.useFakeTimers({
      doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask', 'Date', 'setTimeout', 'performance', 'hrtime'],
    });
    try {
      let now = DAY_MS * 20_000;
      const level = new MemoryLevel();
      let store = await open({ level }, {}, () => now);
      const write = async (entry: Remembered): Promise<void> => {
        store.append({ agent: 'a', remember: [entry] }, () => undefined);
        await intoDatabase(store);
      };
      for (const n of range(0, 50)) await write(seen(n, 1, false));
      for (const n of range(0, 50)) await write(seen(n, 2, true));
      now += BUCKET_MS;
      for (const n of range(50, 60)) await write(seen(n));
      expect((await ids(level)).length).toBe(110);
      jest.advanceTimersByTime(HOUR_MS);
      await store.close();
      expect(await ids(level)).toEqual([50, ...range(0, 10).map(() => 1)]);
      store = await open({ level }, {}, () => now);
      expect([store.seenCount, store.seen(idOf(7)), store.seen(idOf(55))?.hops]).toEqual([
        60,
        { hops: 2, delivered: true, relayed: false },
        1,
      ]);
    } finally {
      jest.useRealTimers();
    }
  });

  test('small groups are merged as they come, 8,192 ids at a time', async () => {
    const level = new MemoryLevel();
    const store = await open({ level });
    const write = async (from: number, groups: number): Promise<void> => {
      for (let group = 0; group < groups; group += 1) {
        for (const n of range(0, 100))
          store.append({ agent: 'a', remember: [seen(from + group * 100 + n)] }, () => undefined);
        await intoDatabase(store);
      }
    };
    await write(0, 80);
    expect((await ids(level)).length).toBe(80);
    await write(8_000, 20);
    await store.close();
    const merged = await ids(level);
    expect([merged.length < 30, merged.reduce((sum, count) => sum + count, 0)]).toEqual([true, 10_000]);
    const after = await open({ level });
    expect([after.seenCount, after.seen(idOf(1))?.hops, after.seen(idOf(9_999))?.hops]).toEqual([10_000, 1, 1]);
  });

  test('large groups stay as they are, and small ones behind them are merged', async () => {
    const level = new MemoryLevel();
    const store = await open({ level });
    const write = async (from: number, end: number): Promise<void> => {
      store.append({ agent: 'a', remember: range(from, end).map((n) => seen(n)) }, () => undefined);
      await intoDatabase(store);
    };
    await write(0, 5_000);
    await write(0, 5_000);
    for (let from = 5_000; from < 13_200; from += 4_000) await write(from, Math.min(from + 4_000, 13_200));
    await store.close();
    expect(await ids(level)).toEqual([5_000, 5_000, 4_000, 4_200]);
  });

  test('a flooder cannot make the log longer than about four records for each id that may be remembered', async () => {
    const level = new MemoryLevel();
    const store = await open({ level }, { maxSeen: 100 });
    const from = '1'.repeat(64) as PeerId;
    for (const n of range(0, 20)) await commit(store, { agent: 'a', remember: [seen(n)] });
    for (let round = 0; round < 20; round += 1) {
      for (const n of range(0, 100))
        store.append({ agent: 'a', remember: [{ ...seen(1_000 + round * 100 + n), from }] }, () => undefined);
      await intoDatabase(store);
    }
    await store.close();
    const records = (await ids(level)).reduce((sum, count) => sum + count, 0);
    expect(records).toBeLessThan(4 * 100 + 2 * 100);
    const after = await open({ level }, { maxSeen: 100 });
    for (const n of range(0, 20)) expect(after.seen(idOf(n))?.hops).toBe(1);
  });
});

describe('an open store', () => {
  test('ids expire every hour, six hours’ worth each time, until the store is closed', async () => {
    // Fakes only the interval, since the database needs the other timers.
    jest.useFakeTimers({
      doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask', 'Date', 'setTimeout', 'performance', 'hrtime'],
    });
    try {
      let now = DAY_MS * 20_000;
      const store = await open({ level: new MemoryLevel() }, {}, () => now);
      await commit(store, event(1));
      now += 14 * DAY_MS + BUCKET_MS;
      jest.advanceTimersByTime(57 * HOUR_MS - 1);
      expect(store.seenCount).toBe(1);
      jest.advanceTimersByTime(1);
      expect(store.seenCount).toBe(0);
      await store.close();
      expect(jest.getTimerCount()).toBe(0);
    } finally {
      jest.useRealTimers();
    }
  });
});

test('a new directory has mode 0700, and holds the database in `db`', async () => {
  const { place: location, clean } = await places['classic-level']();
  cleaners.push(clean);
  await open(location);
  expect((await stat(location.dir)).mode & 0o777).toBe(0o700);
  expect((await stat(join(location.dir, 'db', 'CURRENT'))).isFile()).toBe(true);
});
