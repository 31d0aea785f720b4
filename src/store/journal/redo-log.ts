/**
 * Overwrites records of the journal's files in place. A power cut can tear such a write, so the new records go to a
 * redo log first: one record, whose operations put records at their positions.
 */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { concat } from '../../base/util/concat.ts';
import { open, rm } from '../../base/util/retry-while-held.ts';
import { syncDirectory } from '../../base/util/sync-directory.ts';
import { journalKey, journalPosition } from '../database/key-layout.ts';
import type { Rewritten } from './journal-interface.ts';
import { encodeRecord, readRecords } from './record-format.ts';
import { MODE, segmentPath, writeNow } from './segment-files.ts';

const REDO_FILE = 'redo';

export async function writeRedoLog(dir: string, secret: number, records: readonly Rewritten[]): Promise<void> {
  const operations = records.map(
    ({ position, record }) => ({ type: 'put', key: journalKey(position), value: record }) as const,
  );
  const { pieces } = encodeRecord({ operations, ids: new Uint8Array(0), rumors: [] }, secret);
  const name = join(dir, REDO_FILE);
  try {
    await writeFile(name, concat(pieces), { mode: MODE, flush: true });
    syncDirectory(dir);
  } catch (error) {
    // Removes the partial redo log, since a full disk needs the space.
    await rm(name, { force: true });
    throw error;
  }
}

/** Applies the redo log, if there is a whole one, and deletes it. @param starts the segments' positions, in order */
export async function applyRedoLog(dir: string, secret: number, starts: readonly number[]): Promise<void> {
  const name = join(dir, REDO_FILE);
  if (!existsSync(name)) return;
  const records: Rewritten[] = [];
  readRecords(await readFile(name), secret, (at) => ({
    operation: (one) => {
      // In a torn redo log, the scan would find the records nested in its values. Only the outer record is at 0.
      if (at === 0 && one.type === 'put') records.push({ position: journalPosition(one.key), record: one.value });
    },
    rumors: () => undefined,
  }));
  for (const [i, start] of starts.entries()) {
    const inside = records.filter(({ position }) => position >= start && position < (starts[i + 1] ?? Infinity));
    if (inside.length > 0) await overwrite(segmentPath(dir, start), start, inside);
  }
  await rm(name);
}

/** Overwrites records in one segment, and syncs it. @param start the position of the segment's first record */
async function overwrite(name: string, start: number, records: readonly Rewritten[]): Promise<void> {
  const file = await open(name, 'r+');
  try {
    for (const { position, record } of records) {
      const error = writeNow(file.fd, [record], position - start, record.length);
      if (error !== null) throw error;
    }
    await file.datasync();
  } finally {
    await file.close();
  }
}
