/** A start reads a journal file only from the position that the database has applied. */
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { JournalFile } from '../../../src/store/journal/journal-file.ts';

let dir = '';
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'hearsay-tail-'))));
afterEach(() => rmSync(dir, { recursive: true }));

/** @returns the journal, and the first byte of each record that it replayed */
async function open(applied: number): Promise<{ journal: JournalFile; replayed: number[]; damaged: number }> {
  const journal = new JournalFile(dir, 2 ** 28, false, 1);
  const replayed: number[] = [];
  const reader = { operation: () => undefined, rumors: () => undefined, ids: ([id]: Uint8Array) => replayed.push(id!) };
  return { journal, replayed, damaged: await journal.open(applied, () => reader, applied) };
}

function write(journal: JournalFile, id: number, bytes: number): Promise<number> {
  const record = { operations: [], rumors: [], ids: new Uint8Array(bytes).fill(id) };
  return new Promise((resolve, reject) =>
    journal.write(record, (error) => (error ? reject(error) : resolve(journal.end))),
  );
}

test.each([
  { tail: 'an empty tail', sizes: [] },
  { tail: 'a short tail', sizes: [16, 16] },
  { tail: 'a tail too long for one synchronous read', sizes: [16, 2 ** 21, 16] },
])('$tail is replayed exactly, a torn record is cut off, and writing goes on behind it', async ({ sizes }) => {
  const first = await open(0);
  const applied = await write(first.journal, 100, 2 ** 21);
  let end = applied;
  for (const [id, bytes] of sizes.entries()) end = await write(first.journal, id, bytes);
  await first.journal.close();
  const file = join(dir, readdirSync(dir)[0]!);
  for (const torn of ['', 'half a rec']) {
    appendFileSync(file, torn);
    const { journal, replayed, damaged } = await open(applied);
    expect([replayed, damaged, journal.end, statSync(file).size]).toEqual([[...sizes.keys()], 0, end, end]);
    if (torn !== '') await write(journal, 101, 16);
    await journal.close();
  }
  const whole = await open(0);
  await whole.journal.close();
  expect(whole.replayed).toEqual([100, ...sizes.keys(), 101]);
});
