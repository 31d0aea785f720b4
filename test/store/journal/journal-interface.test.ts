/** Both journals keep the same promises: in files, and in a database. */
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { AnyLevel } from '../../../src/store/database/abstract-level-operations.ts';
import { segmentBytesOf, type Journal } from '../../../src/store/journal/journal-interface.ts';
import { JournalFile } from '../../../src/store/journal/journal-file.ts';
import { JournalInDatabase } from '../../../src/store/journal/journal-in-database.ts';
import { gapMarkerOf, type JournalRecord, type JournalVisitor } from '../../../src/store/journal/record-format.ts';

const SECRET = 0xdead_beef;
const directories: string[] = [];
afterEach(() => directories.splice(0).forEach((dir) => rmSync(dir, { recursive: true })));

const text = (value: string): Uint8Array => new TextEncoder().encode(value);
const shown = (bytes: Uint8Array | undefined): string | undefined => bytes && new TextDecoder().decode(bytes);

function recordOf(name: string, rumor: Uint8Array = text(`rumor ${name}`)): JournalRecord {
  return {
    operations: [
      { type: 'put', key: text('key'), value: text(name) },
      { type: 'del', key: text('gone') },
    ],
    ids: text(`ids ${name}`),
    rumors: [{ agent: 'chat', parts: [text('part '), rumor] }],
  };
}

function write(journal: Journal, record: JournalRecord): Promise<readonly number[]> {
  return new Promise((resolve, reject) =>
    journal.write(record, (error, at) => (error === undefined ? resolve(at) : reject(error))),
  );
}

function read(journal: Journal, position: number, length: number): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => journal.read(position, length, resolve));
}

/** Opens a journal and lists what is in it. */
async function opened(
  journal: Journal,
  end = 0,
  needed = 0,
): Promise<{ readonly found: string[]; readonly damaged: number }> {
  const found: string[] = [];
  const reader = (position: number): JournalVisitor => ({
    operation: (operation) =>
      found.push(
        `${operation.type} ${shown(operation.key)}${operation.type === 'put' ? `=${shown(operation.value)}` : ''}`,
      ),
    ids: (ids) => found.push(shown(ids)!),
    rumors: (agent, part, offset) => found.push(`${agent} ${shown(part)} at ${position + offset}`),
  });
  const damaged = await journal.open(end, reader, needed);
  return { found, damaged };
}

const backends: readonly (readonly [name: string, make: () => (maxBytes?: number) => Journal])[] = [
  [
    'files',
    () => {
      const dir = mkdtempSync(join(tmpdir(), 'hearsay-journal-'));
      directories.push(dir);
      return (maxBytes = 1_000_000) => new JournalFile(dir, maxBytes, false, SECRET);
    },
  ],
  [
    'synced files',
    () => {
      const dir = mkdtempSync(join(tmpdir(), 'hearsay-journal-'));
      directories.push(dir);
      return (maxBytes = 1_000_000) => new JournalFile(dir, maxBytes, true, SECRET);
    },
  ],
  [
    'a database',
    () => {
      const db: AnyLevel = new MemoryLevel();
      return (maxBytes = 1_000_000) => new JournalInDatabase(db, maxBytes, false, SECRET);
    },
  ],
];

describe.each(backends)('a journal in %s', (_name, make) => {
  test('gives back what it was given, in order, when it is opened again', async () => {
    const open = make();
    const journal = open();
    await opened(journal);
    const [one] = await write(journal, recordOf('one'));
    const [two] = await write(journal, recordOf('two'));
    await journal.close();
    const { found, damaged } = await opened(open());
    expect(damaged).toBe(0);
    expect(found).toEqual(
      ['one', 'two'].flatMap((name, i) => [
        `put key=${name}`,
        'del gone',
        `ids ${name}`,
        `chat part rumor ${name} at ${[one, two][i]}`,
      ]),
    );
  });

  test('reads parts of old records, large ones too', async () => {
    const journal = make()();
    await opened(journal);
    const [at = 0] = await write(journal, recordOf('large', new Uint8Array(600_000).fill(65)));
    const [next = 0] = await write(journal, recordOf('small'));
    expect(shown(await read(journal, at, 7))).toBe('part AA');
    expect((await read(journal, at + 5, 600_000))?.every((byte) => byte === 65)).toBe(true);
    expect(shown(await read(journal, next, 16))).toBe('part rumor small');
  });

  test('says when it is too long, and loses only what is dropped then', async () => {
    const journal = make()(2_000);
    await opened(journal);
    const positions: number[] = [];
    while (journal.excessEnd === undefined)
      positions.push(...(await write(journal, recordOf('x', new Uint8Array(300)))));
    const from = journal.excessEnd;
    expect(from).toBeGreaterThan(0);
    expect(journal.end - from).toBeGreaterThanOrEqual(2_000);
    journal.dropBefore(from);
    for (const position of positions)
      expect({ position, isThere: (await read(journal, position, 5)) !== undefined }).toEqual({
        position,
        isThere: position >= from,
      });
  });

  test('needs no segment before those that hold its size, however large the records are', async () => {
    const journal = make()(2_000);
    await opened(journal);
    const large = recordOf('x', new Uint8Array(5_000));
    await write(journal, large);
    const second = journal.end;
    await write(journal, large);
    expect(journal.excessEnd).toBe(second);
    await write(journal, recordOf('small'));
    expect(journal.excessEnd).toBe(second);
    journal.dropBefore(second);
    expect(journal.excessEnd).toBeUndefined();
  });

  test('keeps the small segments of an earlier start, until they exceed a size that was raised', async () => {
    const open = make();
    let journal = open(2_000);
    await opened(journal);
    for (let i = 0; i < 6; i += 1) await write(journal, recordOf('x', new Uint8Array(1_000)));
    await journal.close();
    journal = open(20_000);
    await opened(journal);
    expect(journal.excessEnd).toBeUndefined();
  });

  test('reads nothing before the position from which it is needed, and still has it', async () => {
    const open = make();
    let journal = open(200);
    await opened(journal);
    const ends: number[] = [];
    for (const name of ['one', 'two', 'three', 'four']) {
      await write(journal, recordOf(name));
      ends.push(journal.end);
    }
    await journal.close();
    for (const [i, needed] of [0, ...ends].entries()) {
      journal = open(200);
      const { found, damaged } = await opened(journal, needed, needed);
      expect(found.filter((entry) => entry.startsWith('put'))).toHaveLength(4 - i);
      expect({ damaged, end: journal.end }).toEqual({ damaged: 0, end: ends.at(-1) });
      expect(await read(journal, 5, 5)).toBeDefined();
      if (needed === ends.at(-1)) journal.dropBefore(needed);
      await journal.close();
    }
    journal = open(200);
    expect((await opened(journal)).found.filter((entry) => entry.startsWith('put'))).not.toContain('put key=one');
  });

  test('never goes back to a position that the database has passed', async () => {
    const open = make();
    let journal = open();
    await opened(journal);
    await write(journal, recordOf('one'));
    await journal.close();
    journal = open();
    await opened(journal, 5_000);
    const [at = 0] = await write(journal, recordOf('two'));
    expect(at).toBeGreaterThan(5_000);
    await journal.close();
    journal = open();
    expect((await opened(journal)).found.filter((entry) => entry.startsWith('put'))).toEqual([
      'put key=one',
      'put key=two',
    ]);
    expect(shown(await read(journal, at, 14))).toBe('part rumor two');
  });
});

describe('a crash', () => {
  const make = async (): Promise<{ readonly file: string; readonly open: () => JournalFile }> => {
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-journal-'));
    directories.push(dir);
    const open = (): JournalFile => new JournalFile(dir, 1_000_000, false, SECRET);
    const journal = open();
    await opened(journal);
    for (const name of ['one', 'two', 'three']) await write(journal, recordOf(name));
    await journal.close();
    return { file: join(dir, readdirSync(dir)[0]!), open };
  };
  const names = ({ found }: { readonly found: readonly string[] }): string[] =>
    found.flatMap((entry) => (entry.startsWith('put') ? [entry.slice(8)] : []));

  test('in the middle of a write costs that record only, and the next one takes its place', async () => {
    const { file, open } = await make();
    truncateSync(file, readFileSync(file).length - 5);
    const journal = open();
    expect(names(await opened(journal))).toEqual(['one', 'two']);
    await write(journal, recordOf('four'));
    await journal.close();
    expect(names(await opened(open()))).toEqual(['one', 'two', 'four']);
  });

  test('copies that another program left beside a journal are not read', async () => {
    const { file, open } = await make();
    for (const suffix of [' 2', '.sync-conflict-20260101-120000-ABCDEFG', '~', '0.5'])
      writeFileSync(`${file}${suffix}`, readFileSync(file));
    expect(names(await opened(open()))).toEqual(['one', 'two', 'three']);
  });

  test('a flipped byte in the middle costs one record, and is counted', async () => {
    const { file, open } = await make();
    const bytes = readFileSync(file);
    const length = bytes.length / 3;
    bytes[Math.floor(length * 1.2)]! ^= 1;
    writeFileSync(file, bytes);
    const { found, damaged } = await opened(open());
    expect(names({ found })).toHaveLength(2);
    expect(damaged).toBeGreaterThan(50);
  });

  test.each([0, 1_000])('damage that looks like a known gap of %i bytes leads nowhere', async (length) => {
    const { file, open } = await make();
    const before = readFileSync(file).length;
    appendFileSync(file, Buffer.concat([gapMarkerOf({ at: before, length }, SECRET), Buffer.alloc(20)]));
    expect(names(await opened(open()))).toEqual(['one', 'two', 'three']);
    expect(readFileSync(file)).toHaveLength(before);
  });

  test('a record forged inside a rumor is not read, though the record around it is torn', async () => {
    const { file, open } = await make();
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-journal-'));
    directories.push(dir);
    const forger = new JournalFile(dir, 1_000_000, false, 0);
    await opened(forger);
    await write(forger, recordOf('forged'));
    await forger.close();
    // Behind it lie four million places where a record of half a MiB could begin. Looking at each of them would take
    // minutes.
    appendFileSync(
      file,
      Buffer.concat([
        Buffer.alloc(20, 255),
        readFileSync(join(dir, readdirSync(dir)[0]!)),
        Buffer.alloc(8 * 1024 * 1024, Buffer.of(0, 8)),
      ]),
    );
    expect(names(await opened(open()))).toEqual(['one', 'two', 'three']);
  });
});

test.each([2, 64 * 2 ** 20, 10 * 2 ** 30, Number.MAX_SAFE_INTEGER])(
  'a journal of %i bytes has segments that can be read at once',
  (keptBytes) => expect(segmentBytesOf(keptBytes)).toBeLessThan(2 ** 30),
);
