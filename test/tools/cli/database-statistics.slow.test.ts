import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { nodeLimits } from '../../../src/base/limits.ts';
import { inspectStore } from '../../../src/tools/cli/commands/database-statistics.ts';
import { BUCKET_MS } from '../../../src/store/database/key-layout.ts';
import { openStore } from '../../../src/store/open-store.ts';
import { importSeen } from '../../../src/store/seen/seen-export-import.ts';
import type { Store } from '../../../src/store/store.ts';
import { run as command } from './command.ts';
import { AGENT, commit, event, idOf, replayed } from '../../store/fixtures/events.ts';

const NOW = BUCKET_MS * 80_000;
let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-inspect-test-'));
});
afterEach(async () => {
  await rm(dir, { recursive: true });
});

const open = (now = NOW): Promise<Store> => openStore({ dir }, nodeLimits(), () => now);

/** Runs a command that must succeed. */
async function run(args: readonly string[], input = ''): Promise<readonly string[]> {
  const { code, output, errors } = await command(args, input);
  expect({ code, errors }).toEqual({ code: 0, errors: [] });
  return output;
}

const contents = (): [string, string][] =>
  readdirSync(join(dir, 'db')).map((file) => [file, readFileSync(join(dir, 'db', file), 'latin1')]);

describe('inspecting a database', () => {
  test('the result has the schema, counts, sizes and times, and no file has changed', async () => {
    let store = await open();
    for (let n = 0; n < 20; n += 1) await commit(store, event(n));
    await store.close();
    store = await open(NOW + BUCKET_MS);
    for (let n = 20; n < 25; n += 1) await commit(store, event(n));
    store.writeMeta('book', Uint8Array.of(1, 2, 3));
    await store.close();
    const before = contents();
    const found = await inspectStore(dir);
    expect(found).toEqual({
      schema: 7,
      diskBytes: expect.any(Number),
      damaged: 0,
      ids: { groups: 2, records: 25, bytes: 2 * (13 + 4) + 25 * 36, oldestMs: NOW, newestMs: NOW + BUCKET_MS },
      journalBytes: expect.any(Number),
      agents: [{ name: AGENT, entries: 4, bytes: expect.any(Number) }],
      values: { count: 5, bytes: expect.any(Number) },
    });
    expect(found.journalBytes).toBeGreaterThan(25 * 36);
    expect(found.diskBytes).toBeGreaterThan(found.journalBytes);
    expect(contents()).toEqual(before);
    expect(JSON.parse((await run(['store', 'inspect', '--dir', dir])).join('\n'))).toEqual(found);
  });

  test('a database can be inspected while a node uses it', async () => {
    const store = await open();
    await commit(store, event(1));
    await replayed(store, AGENT);
    expect((await inspectStore(dir)).ids.records).toBe(1);
    await store.close();
  });

  test('inspecting a directory without a database fails and creates nothing', async () => {
    await expect(inspectStore(join(dir, 'nowhere'))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    expect(readdirSync(dir)).toEqual([]);
  });
});

describe('exporting and importing seen ids', () => {
  test('ids that one directory remembers of an agent can be moved to another', async () => {
    const store = await open();
    for (let n = 0; n < 2_500; n += 1) store.append(event(n), () => undefined);
    store.append(
      { agent: 'other', remember: [{ id: idOf(9_999), hops: 1, delivered: true, relayed: true }] },
      () => undefined,
    );
    await store.close();
    const lines = await run(['seen', 'export', '--dir', dir, '--topic', AGENT]);
    expect(lines.length).toBe(2_500);
    expect(JSON.parse(lines[7]!)).toEqual({ id: idOf(7), hops: 7, delivered: true, relayed: false, sinceMs: NOW });
    const other = join(dir, 'other');
    expect(await command(['seen', 'import', '--dir', other, '--topic', AGENT], lines.join('\n'))).toEqual({
      code: 0,
      output: ['2500 ids'],
      errors: [expect.stringContaining('These ids apply once')],
    });
    const there = await openStore({ dir: other }, nodeLimits(), Date.now);
    expect([there.seenCount, there.seen(idOf(2_499)), there.seen(idOf(9_999))]).toEqual([
      2_500,
      { hops: 2_499 % 16, delivered: true, relayed: false },
      undefined,
    ]);
    await there.close();
    expect(await command(['seen', 'export', '--dir', other, '--topic', 'never'])).toMatchObject({
      code: 2,
      output: [],
    });
  });

  test.each(['export', 'import'])('%s retains ids that are older than the default limit allows', async (verb) => {
    const [limits, nowMs] = [nodeLimits({ seenRetentionMs: 400 * BUCKET_MS }), Date.now()];
    let store = await openStore({ dir }, limits, () => nowMs - 100 * BUCKET_MS);
    await commit(store, event(1));
    await store.close();
    // The expiry clock advances by one bucket at each start. Sixty buckets are more than the default of 14 days.
    for (let starts = 0; starts < 60; starts += 1) await (await openStore({ dir }, limits, () => nowMs)).close();
    await run(['seen', verb, '--dir', dir, '--topic', AGENT]);
    store = await openStore({ dir }, limits, () => nowMs);
    const { seenCount } = store;
    await store.close();
    expect(seenCount).toBe(1);
  });

  test.each(['export', 'import'])('%s reports that it has repaired a damaged database', async (verb) => {
    const store = await open();
    await commit(store, event(1));
    await store.close();
    writeFileSync(join(dir, 'db', 'CURRENT'), 'damaged');
    const { code, errors } = await command(['seen', verb, '--dir', dir, '--topic', AGENT], '');
    expect({ code, errors }).toEqual({ code: 0, errors: [expect.stringContaining('The database was damaged')] });
  });

  test('an id that was written twice is exported once, with the merged state', async () => {
    const store = await open();
    await commit(store, { agent: AGENT, remember: [{ id: idOf(1), hops: 1, delivered: false, relayed: true }] });
    await commit(store, { agent: AGENT, remember: [{ id: idOf(1), hops: 3, delivered: true, relayed: false }] });
    await store.close();
    const lines = await run(['seen', 'export', '--dir', dir, '--topic', AGENT]);
    expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
      { id: idOf(1), hops: 3, delivered: true, relayed: true, sinceMs: NOW },
    ]);
  });

  test.each([
    { line: 'no JSON', field: 'line' },
    { line: '{}', field: 'entry' },
    { line: `{"id":"${'0'.repeat(64)}","hops":16,"delivered":true,"relayed":true,"sinceMs":0}`, field: 'entry' },
    {
      line: `{"id":"${'0'.repeat(64)}","hops":1,"delivered":true,"relayed":true,"sinceMs":0,"more":1}`,
      field: 'entry',
    },
  ])('importing the line $line fails with HEARSAY_BAD_DATA', async ({ line, field }) => {
    await expect(importSeen(dir, AGENT, [line])).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field });
  });
});
