/** Migrates a database as schema 1 wrote it. The writer below spells out keys and values, and must never change. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { nodeLimits } from '../../../src/base/limits.ts';
import { MIGRATING_KEY, SCHEMA_KEY } from '../../../src/store/database/key-layout.ts';
import { withChecksum } from '../../../src/store/database/checksum.ts';
import { openStore } from '../../../src/store/open-store.ts';
import { AGENT, idOf, numberBytes } from '../fixtures/events.ts';

const VIEW = { keyEncoding: 'view', valueEncoding: 'view' } as const;
const NOW = 1_700_000_000_000;
const GROUPS = 1_500;
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();
const u32 = (n: number): Buffer => Buffer.from(n.toString(16).padStart(8, '0'), 'hex');

/** Keys and values of schema 1: group n remembers id n and keeps its payload. */
function schema1(): [Buffer, Buffer][] {
  const bucket = u32(Math.floor(NOW / (6 * 3_600_000)));
  const agent = (part: number, name: string): Buffer =>
    Buffer.concat([Buffer.from('a'), u32(AGENT.length), utf16(AGENT), Buffer.of(part), utf16(name)]);
  const double = Buffer.alloc(8);
  double.writeDoubleBE(NOW + 5);
  const entries: [Buffer, Buffer][] = [
    [Buffer.from('hschema'), Buffer.from('1')],
    [Buffer.from('hincarnation'), Buffer.from('00112233445566778899aabbccddeeff', 'hex')],
    [Buffer.concat([Buffer.from('m'), utf16('pals')]), Buffer.from('friends')],
    [agent(0, ''), Buffer.alloc(0)],
    [agent(1, 'count'), Buffer.from(numberBytes(7))],
    [agent(2, 'tick'), double],
  ];
  for (let n = 0; n < GROUPS; n += 1) {
    const id = Buffer.from(idOf(n), 'hex');
    const payload = Buffer.alloc(100, n);
    const head = Buffer.concat([id, Buffer.of(n % 16), Buffer.from('0005', 'hex'), u32(payload.length)]);
    entries.push([
      Buffer.concat([Buffer.from('s'), bucket, u32(0), u32(n)]),
      Buffer.concat([id, Buffer.of(((n % 16) << 4) | 1)]),
    ]);
    entries.push([
      Buffer.concat([Buffer.from('p'), bucket, u32(0), u32(n)]),
      Buffer.concat([head, Buffer.from('rumor'), payload]),
    ]);
  }
  return entries;
}

async function written(): Promise<MemoryLevel> {
  const level = new MemoryLevel();
  await level.open();
  for (const [key, value] of schema1()) await level.put<Uint8Array, Uint8Array>(key, value, VIEW);
  return level;
}

async function schemaOf(level: MemoryLevel): Promise<number> {
  return Number(Buffer.from((await level.get<Uint8Array, Uint8Array>(SCHEMA_KEY, VIEW))!).toString());
}

async function expectAll(level: MemoryLevel): Promise<void> {
  const store = await openStore({ level }, nodeLimits(), () => NOW);
  expect(store.incarnation).toBe('00112233445566778899aabbccddeeff');
  expect(await store.readMeta('pals')).toEqual(new Uint8Array(Buffer.from('friends')));
  expect(await store.readAgent(AGENT)).toEqual({
    saved: new Map([['count', numberBytes(7)]]),
    timers: new Map([['tick', NOW + 5]]),
    handed: 0,
  });
  expect(store.seenCount).toBe(GROUPS);
  for (const n of [0, 1, 999, 1_000, GROUPS - 1])
    expect(store.seen(idOf(n))).toEqual({ hops: n % 16, delivered: true, relayed: false });
  await store.close();
  expect(await schemaOf(level)).toBe(7);
  expect(await level.get<Uint8Array, Uint8Array>(MIGRATING_KEY, VIEW)).toBeUndefined();
}

test('a database of schema 1 keeps its values, timers and ids, also when it is opened again', async () => {
  const level = await written();
  await expectAll(level);
  await expectAll(level);
});

test('a database of schema 2 loses its logs of rumors, since those are in the journal now, and nothing else', async () => {
  const level = new MemoryLevel();
  await level.open();
  const entries = [
    ...schema1().slice(1, 6),
    ...['e', 'o', 'p'].map((log) => [Buffer.from(`${log} a log entry`), Buffer.from('rumors')] as const),
    [Buffer.concat([Buffer.from('m'), utf16('~owed x y')]), Buffer.from('7')] as const,
  ];
  for (const [key, value] of entries) await level.put<Uint8Array, Uint8Array>(key, withChecksum(key, value), VIEW);
  await level.put<Uint8Array, Uint8Array>(SCHEMA_KEY, Buffer.from('2'), VIEW);
  const store = await openStore({ level }, nodeLimits(), () => NOW);
  const keys = (await level.keys<Uint8Array>({ keyEncoding: 'view' }).all()).map((key) =>
    Buffer.from(key).toString('latin1'),
  );
  expect(keys).toEqual([...entries.slice(0, 5).map(([key]) => key.toString('latin1')), 'hschema', 'hbringers'].sort());
  await store.close();
});

test.each([1, 3, 5, 6, 8, 10, 11])(
  'a migration that was interrupted after %i batches goes on at the next start, and older code is refused meanwhile',
  async (batches) => {
    const level = await written();
    const batch = level.batch.bind(level) as (operations: unknown[], options: object) => Promise<void>;
    let left = batches;
    const failing = async (operations: unknown[], options: object): Promise<void> => {
      left -= 1;
      if (left < 0) throw new Error('killed');
      await batch(operations, options);
    };
    level.batch = failing as unknown as typeof level.batch;
    // Each step takes one batch for the header, and the first two take four more for 3,006 entries.
    await expect(openStore({ level }, nodeLimits(), () => NOW)).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    expect(await schemaOf(level)).toBe(1 + Math.ceil(batches / 5));
    level.batch = batch as unknown as typeof level.batch;
    await expectAll(level);
  },
);
