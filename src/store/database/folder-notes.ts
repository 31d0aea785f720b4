/**
 * Two small files beside LevelDB's, which tell a start what the database must have. Each has a checksum. They only
 * repeat the database, so they need no sync, an invalid one counts as missing, and any release may ignore them.
 *
 *     header-copy   the incarnation and the secret, without which no repair could read the journal
 *     closed-log    the name and the length of LevelDB's log at the last close. Each start begins a log of a new name
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Buffer } from '#platform';
import { withChecksum, withoutChecksum } from './checksum.ts';

type NoteName = 'header-copy' | 'closed-log' | 'repairing';

export async function readNote(folder: string, name: NoteName): Promise<Buffer | undefined> {
  const stored = await readFile(join(folder, name)).catch(() => undefined);
  const note = stored && withoutChecksum(Buffer.from(name), stored);
  return note && Buffer.from(note);
}

/** Never fails: a node must start and close on a full disk, too. */
export async function writeNote(folder: string, name: NoteName, note: Uint8Array): Promise<void> {
  await writeFile(join(folder, name), withChecksum(Buffer.from(name), note), { mode: 0o600 }).catch(() => undefined);
}
