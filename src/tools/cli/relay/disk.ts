/** The relay's disk: its size, whether it is full, and where the relay runs meanwhile. */
import { statfsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../../base/errors.ts';
import { rootCause } from '../../../store/database/abstract-level-operations.ts';
import { expectFreeSpace } from '../../../store/database/reopener.ts';
import { repeat } from './repeat.ts';

/** Linux's tmpfs, which containers and systemd's sandbox have too. */
const IN_RAM = '/dev/shm';
/** A temporary directory needs this much room (our choice: a few of LevelDB's logs). */
const MIN_SPARE_BYTES: number = 16 * 2 ** 20;
const ROOM_POLL_MS = 2_000;

/** @returns `undefined` if the system does not tell, or reports no size, as some network file systems do */
export function volumeOf(dir: string): { readonly bytes: number; readonly freeBytes: number } | undefined {
  try {
    const { blocks, bavail, bsize } = statfsSync(dir);
    return blocks > 0 ? { bytes: blocks * bsize, freeBytes: bavail * bsize } : undefined;
  } catch {
    return undefined;
  }
}

/** LevelDB has no code for it, and quotes the system's message. */
export function isDiskFull(error: unknown): boolean {
  return /ENOSPC|EDQUOT|no space left|not enough space|quota exceeded/i.test(rootCause(error).message);
}

/** @returns whether the directory has room, or else `false` once `stop` has resolved */
export async function untilRoom(dir: string, stop: Promise<void>): Promise<boolean> {
  const waiting = new AbortController();
  void stop.then(() => waiting.abort(false));
  const check = (): Promise<void> =>
    expectFreeSpace(dir).then(
      () => waiting.abort(true),
      () => undefined,
    );
  await repeat(ROOM_POLL_MS, waiting.signal, check);
  return waiting.signal.reason === true;
}

/** Holds the node's own state, such as its address book, which no later process needs. */
export async function temporaryDir(): Promise<string> {
  const isFull = (volumeOf(tmpdir())?.freeBytes ?? Infinity) < MIN_SPARE_BYTES;
  const parent = isFull && (volumeOf(IN_RAM)?.freeBytes ?? 0) >= MIN_SPARE_BYTES ? IN_RAM : tmpdir();
  try {
    return await mkdtemp(join(parent, 'hearsay-'));
  } catch (cause) {
    const message = `Cannot make a temporary directory in ${parent} (${(cause as NodeJS.ErrnoException).code}). Mount a tmpfs there, or set TMPDIR.`;
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'TMPDIR', message, value: parent, cause });
  }
}
