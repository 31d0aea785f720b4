/** The names of the journal's files, and synchronous reads and writes that return their failure. */
import { readSync, writeSync, writevSync } from 'node:fs';
import { join } from 'node:path';

/** The prefix of a segment's file name. The position of its first record follows. */
export const JOURNAL_PREFIX = 'journal-';
/** Only exact names count, since file-sync programs leave copies such as "journal-0 2". */
const JOURNAL_NAME: RegExp = /^journal-(0|[1-9][0-9]*)$/;
/** Larger records are written and read on the thread pool, so that a slow disk does not block the event loop. */
export const SYNC_BYTES: number = 1024 * 1024;
export const MODE = 0o600;

export function segmentPath(dir: string, start: number): string {
  return join(dir, `${JOURNAL_PREFIX}${start}`);
}

/** The start positions of the segments among a folder's files, in order. */
export function segmentsAmong(names: readonly string[]): readonly number[] {
  const numbers = names.map((name) => Number(JOURNAL_NAME.exec(name)?.[1]));
  return numbers.filter((start) => !Number.isNaN(start)).sort((a, b) => a - b);
}

export function writeNow(fd: number, pieces: readonly Uint8Array[], position: number, length: number): Error | null {
  try {
    // Most records are a single buffer, for which `writeSync` checks and allocates less than `writevSync`.
    const only = pieces.length === 1 ? pieces[0] : undefined;
    return shortfall(only ? writeSync(fd, only, 0, length, position) : writevSync(fd, pieces, position), length);
  } catch (error) {
    return error as Error;
  }
}

export function shortfall(written: number, length: number): Error | null {
  return written === length ? null : new Error(`no space left on device: ${written} of ${length} bytes written`);
}

export function readNow(fd: number, into: Uint8Array, position: number): boolean {
  try {
    return readSync(fd, into, 0, into.length, position) === into.length;
  } catch {
    return false;
  }
}
