/** The journal and the database of a directory vouch for each other. */
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Level } from 'level';
import { nodeLimits } from '../../src/base/limits.ts';
import { put, VIEW } from '../../src/store/database/abstract-level-operations.ts';
import type { Rescue } from '../../src/store/database/corruption-report.ts';
import { inspectStore } from '../../src/tools/cli/commands/database-statistics.ts';
import { agentKey, AgentPart, valueKey } from '../../src/store/database/key-layout.ts';
import { keeperKey, writeBatch } from '../../src/store/keeper/direct-access.ts';
import { openStore } from '../../src/store/open-store.ts';
import type { Store } from '../../src/store/store.ts';
import { filesWith } from '../support/raw-files.ts';
import { AGENT, commit, event, numberBytes, replayed, rumorsOf, stateAfter } from './fixtures/events.ts';

/** A segment ends after 4 KiB. */
const LIMITS = { ...nodeLimits(), maxPayloadWindowBytes: 8_192 };
const noise = (seed: unknown, outputLength = 1_500): Uint8Array =>
  Uint8Array.from(createHash('shake256', { outputLength }).update(String(seed)).digest());

let home: string;
let dir: string;
let reports: Rescue[];
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'hearsay-damage-'));
  dir = join(home, 'ann');
  reports = [];
});
afterEach(() => rmSync(home, { recursive: true }));

async function using<T>(work: (store: Store) => T | Promise<T>, place = dir): Promise<T> {
  const damaged = ({ value }: { readonly value?: unknown }): number => reports.push(value as Rescue);
  const store = await openStore({ dir: place }, LIMITS, () => 0, { damaged });
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

const restart = (): Promise<void> => using(() => undefined);
const countRumors = async (store: Store): Promise<number> => (await rumorsOf(store, AGENT)).length;
const lostFolder = (): string => join(dir, 'db', 'lost');

/** Oldest first. */
function files(pattern: RegExp): string[] {
  const names = readdirSync(join(dir, 'db')).filter((name) => pattern.test(name));
  return names.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).map((name) => join(dir, 'db', name));
}

function file(pattern: RegExp, nth = -1): string {
  return files(pattern).at(nth) ?? `no file matches ${pattern}`;
}

function change(path: string, edit: (bytes: Buffer) => unknown): void {
  const bytes = readFileSync(path);
  edit(bytes);
  writeFileSync(path, bytes);
}

const flip = (path: string, at: (bytes: Buffer) => number): void =>
  change(path, (bytes) => bytes.writeUInt8(bytes.readUInt8(at(bytes)) ^ 1, at(bytes)));
const remove = (pattern: RegExp): void => files(pattern).forEach((path) => rmSync(path));

/** Three segments with three rumors each. The close begins a fourth. */
const fill = async (store: Store): Promise<void> => {
  for (let n = 1; n <= 9; n += 1) await commit(store, { ...event(n), rumors: [noise(n)] });
};

/** Takes away what releases up to 0.12 did not write. */
async function asEarlierRelease(): Promise<void> {
  const db = new Level(join(dir, 'db'));
  await db.del(valueKey('~span'), VIEW);
  await db.close();
  remove(/^(header-copy|closed-log)$/);
}

describe('a journal that lacks records which the database has applied', () => {
  const JOURNAL = /^journal-/;
  const cut = (path: string, rumor: number): void => truncateSync(path, readFileSync(path).indexOf(noise(rumor)));

  test.each<[string, number, () => void]>([
    ['it ends within a record', 7, () => (rmSync(file(JOURNAL)), cut(file(JOURNAL), 8))],
    ['it ends in zeros', 6, () => (rmSync(file(JOURNAL)), change(file(JOURNAL), (bytes) => bytes.fill(0)))],
    ['its oldest file is deleted', 6, () => rmSync(file(JOURNAL, 0))],
    ['a file in the middle is deleted', 6, () => rmSync(file(JOURNAL, 1))],
    ['a file in the middle is empty', 6, () => truncateSync(file(JOURNAL, 1))],
    ['all its files are deleted', 0, () => remove(JOURNAL)],
  ])('is reported once if %s, and the other rumors stay', async (_, left, harm) => {
    await using(fill);
    harm();
    expect([await using(countRumors), await using(countRumors)]).toEqual([left, left]);
    expect(reports).toMatchObject([{ outcome: 'repaired', lost: [expect.stringContaining('some rumors')] }]);
  });

  test('keeps the bytes of a last record that it cannot read', async () => {
    await using((store) => commit(store, { agent: AGENT, rumors: [noise(1)] }));
    flip(file(JOURNAL), (bytes) => bytes.length - 1);
    const last = readFileSync(file(JOURNAL)).subarray(-30);
    expect(await using(countRumors)).toBe(1);
    expect(reports).toMatchObject([{ kept: lostFolder() }]);
    expect(filesWith(lostFolder(), last)).toHaveLength(1);
  });

  test('is no damage where the store has dropped them, even if it is killed at once', async () => {
    await using(async (store) => {
      await fill(store);
      expect(await store.dropRumors(store.rumorsToDrop ?? 0)).toBe(true);
      cpSync(dir, join(home, 'killed'), { recursive: true, filter: (path) => !path.endsWith('LOCK') });
    });
    expect([await using(countRumors, join(home, 'killed')), reports]).toEqual([6, []]);
  });

  test('is no damage if an earlier release has lost no rumor with them', async () => {
    await using((store) => commit(store, event(1)));
    await asEarlierRelease();
    truncateSync(file(JOURNAL));
    expect([await using((store) => store.readAgent(AGENT)), reports]).toEqual([stateAfter(1), []]);
  });

  test('is no damage if an earlier release has gone on behind the gap', async () => {
    await using(fill);
    await asEarlierRelease();
    truncateSync(file(JOURNAL, 1));
    expect([await using(countRumors), await using(countRumors), reports]).toEqual([6, 6, []]);
  });

  test('is reported if an earlier release has just lost rumors with them', async () => {
    await using((store) => commit(store, { agent: AGENT, rumors: [noise(1)] }));
    await asEarlierRelease();
    truncateSync(file(JOURNAL));
    await restart();
    expect(reports).toMatchObject([{ lost: ['some rumors'] }]);
  });
});

describe('a database that has lost everything beside a whole journal', () => {
  const harms: readonly [string, () => void][] = [
    ['its log is filled with zeros', () => change(file(/\.log$/), (bytes) => bytes.fill(0))],
    ['its log is empty', () => truncateSync(file(/\.log$/))],
    ['its files are deleted', () => remove(/^(\d+\.log|CURRENT|MANIFEST.*)$/)],
  ];
  const contents = async (store: Store): Promise<unknown> => [await store.readAgent(AGENT), await countRumors(store)];

  test.each(harms)('gets all back, with its incarnation, if %s', async (_, harm) => {
    const incarnation = await using((store) => fill(store).then(() => store.incarnation));
    harm();
    expect(await using(contents)).toEqual([stateAfter(9), 9]);
    expect(await using((store) => store.incarnation)).toBe(incarnation);
    expect(reports).toMatchObject([{ outcome: 'repaired' }]);
  });

  test.each(harms)('gets all back without a copy of its header if %s', async (_, harm) => {
    await using(fill);
    remove(/^(header-copy|closed-log)$/);
    harm();
    expect([await using(contents), reports]).toMatchObject([[stateAfter(9), 9], [{ outcome: 'repaired' }]]);
  });

  test('shows an agent the values that the journal still has, and says that it lacks older ones', async () => {
    await using((store) => fill(store).then(() => store.dropRumors(store.rumorsToDrop ?? 0)));
    remove(/^(\d+\.(log|ldb)|CURRENT|MANIFEST.*)$/);
    expect(await using(contents)).toEqual([stateAfter(9), 6]);
    expect(reports).toMatchObject([{ lost: expect.arrayContaining(['changes that are older than the journal']) }]);
  });
});

test('the journal of another database is reported and kept', async () => {
  const other = join(home, 'bob');
  await using((store) => commit(store, { agent: AGENT, rumors: [noise(1)] }), other);
  await restart();
  cpSync(join(other, 'db', 'journal-0'), join(dir, 'db', 'journal-0'));
  await restart();
  expect([reports.length, filesWith(dir, noise(1)).length]).toEqual([1, 1]);
});

test('a database that has gone back to before the start of the journal is reported', async () => {
  await restart();
  cpSync(join(dir, 'db'), join(home, 'earlier'), { recursive: true, filter: (path) => !path.includes('journal-') });
  await using((store) => fill(store).then(() => store.dropRumors(store.rumorsToDrop ?? 0)));
  remove(/^(?!journal-)/);
  cpSync(join(home, 'earlier'), join(dir, 'db'), { recursive: true });
  await restart();
  await restart();
  expect(reports).toMatchObject([{ lost: ['some rumors', 'changes that are older than the journal'] }]);
});

describe("LevelDB's log", () => {
  const keep = (store: Store): Promise<void> => writeBatch(store.direct, () => [put(keeperKey('a'), noise('kept'))]);

  test("is reported if it is shorter than at the close, since the journal lacks a keeper's records", async () => {
    await using(keep);
    truncateSync(file(/\.log$/), readFileSync(file(/\.log$/)).indexOf(noise('kept')));
    await restart();
    expect(reports).toMatchObject([{ lost: ['perhaps some of the last commits'], kept: lostFolder() }]);
  });

  test('gives a repair no record with a wrong checksum', async () => {
    await using((store) => commit(store, event(1)));
    const name = agentKey(AGENT, AgentPart.saved, 'count');
    // The tag of this operation becomes that of a deletion.
    flip(file(/\.log$/), (bytes) => bytes.indexOf(name) - 2);
    remove(/^CURRENT$/);
    expect(await using((store) => store.readAgent(AGENT))).toEqual(stateAfter(1));
    expect(reports).toMatchObject([{ lost: [expect.stringMatching(/\.log$/)], kept: lostFolder() }]);
  });
});

describe('a table', () => {
  const TABLE = /\.ldb$/;
  const countValues = async (store: Store): Promise<unknown> => (await store.readAgent(AGENT))?.saved.size;

  /** Forty values in many blocks, which the journal no longer has. */
  beforeEach(async () => {
    await using(async (store) => {
      for (let n = 0; n < 40; n += 1) await commit(store, { agent: AGENT, saves: [{ key: `${n}`, value: noise(n) }] });
    });
    await restart();
  });

  test('with a flipped bit loses only that block, and is kept', async () => {
    flip(file(TABLE), (bytes) => bytes.indexOf(noise(20).subarray(0, 32)));
    const damaged = readFileSync(file(TABLE));
    await expect(inspectStore(dir)).rejects.toMatchObject({ code: 'HEARSAY_STORE_DAMAGED' });
    expect([await using(countValues), await using(countValues)]).toEqual([37, 37]);
    const lost = [expect.stringMatching(TABLE), 'changes that are older than the journal'];
    expect(reports).toMatchObject([{ outcome: 'repaired', lost, kept: lostFolder() }]);
    expect(filesWith(lostFolder(), damaged)).toHaveLength(1);
  });

  test('with a flipped bit in the name of its filter loses nothing', async () => {
    flip(file(TABLE), (bytes) => bytes.indexOf('filter.leveldb'));
    expect([await using(countValues), await using(countValues)]).toEqual([40, 40]);
    expect(reports).toMatchObject([{ outcome: 'repaired', lost: [] }]);
  });

  test("with a flipped bit in the header's key is no foreign database", async () => {
    const incarnation = await using((store) => store.incarnation);
    flip(file(TABLE, 0), (bytes) => bytes.indexOf('schem'));
    expect([await using((store) => store.incarnation), reports.length]).toEqual([incarnation, 1]);
  });

  test('that a crash has left half-written is no damage', async () => {
    writeFileSync(join(dir, 'db', '000099.ldb'), readFileSync(file(TABLE)).subarray(0, 5_000));
    expect([await using(countValues), reports]).toEqual([40, []]);
  });

  test('that is missing is named', async () => {
    remove(TABLE);
    await restart();
    expect(reports).toMatchObject([{ lost: expect.arrayContaining([expect.stringMatching(TABLE)]) }]);
  });

  test('is not deleted because the manifest has lost its last edit', async () => {
    await using(async (store) => {
      await writeBatch(store.direct, () => [put(agentKey(AGENT, AgentPart.saved, 'late'), numberBytes(1))]);
      await replayed(store, AGENT);
      await (store.direct.db as unknown as Level & { compactRange(a: string, b: string): unknown }).compactRange(
        '~',
        '~',
      );
    });
    truncateSync(file(/^MANIFEST/), statSync(file(/^MANIFEST/)).size - 1);
    expect([await using(countValues), reports]).toMatchObject([41, [{ outcome: 'repaired' }]]);
  });
});
