/**
 * Repairs a corrupt database. LevelDB repairs its files as far as it can, and entries that still have a wrong checksum
 * are deleted. If no valid database is left, the whole folder is set aside under a dated name.
 */
import { moveAside, moveBack, repairFiles } from '#database';
import { stubbedLength } from '../cold-values.ts';
import { CHECKPOINT_KEY } from '../journal/write-behind.ts';
import { isPackedIds } from '../seen/id-record.ts';
import { isDamage, storeError, VIEW, type Database } from './abstract-level-operations.ts';
import {
  coldKey,
  hasChecksum,
  kindOf,
  LAST_KEY,
  logPosition,
  SCHEMA_KEY,
  KEEPER_SCHEMA,
  stubKey,
} from './key-layout.ts';
import { withoutChecksum } from './checksum.ts';
import type { Rescue } from './corruption-report.ts';

/**
 * Repairs the database in place.
 * @returns `undefined` if no valid database is left
 * @throws any error that does not mean corruption, such as that of a disk that cannot be read now
 */
export async function repairDir(dir: string, found: string): Promise<Rescue | undefined> {
  try {
    const { db, lost, kept, release } = await repairFiles(dir);
    const taken = await salvage(db).finally(release);
    return taken && { found, outcome: 'repaired', lost: [...taken, ...lost], kept };
  } catch (error) {
    if (isDamage(storeError(error))) return undefined;
    throw storeError(error);
  }
}

/**
 * Renames the database with a timestamp, and starts a new one. If that fails, the rename is undone.
 * @param start opens the new database
 */
export async function setAside<T>(
  dir: string,
  found: string,
  nowMs: number,
  start: () => Promise<T>,
): Promise<{ readonly started: T; readonly rescue: Rescue }> {
  const stamp = new Date(nowMs).toISOString().replaceAll(/[:.]/g, '-');
  const kept = await moveAside(dir, `.damaged-${stamp}`);
  try {
    const started = await start();
    return { started, rescue: { found, outcome: 'set-aside', lost: ['everything in the database'], kept } };
  } catch (error) {
    await moveBack(dir, kept);
    throw error;
  }
}

/**
 * Deletes entries with a wrong checksum.
 * @returns a description of the losses of each kind, or `undefined` if there is no readable header
 */
async function salvage(db: Database): Promise<string[] | undefined> {
  const schema = await db.get<Uint8Array, Uint8Array>(SCHEMA_KEY, VIEW);
  const number = schema === undefined ? '' : String.fromCharCode(...schema);
  if (!/^[1-9][0-9]*$/.test(number)) return undefined;
  // Schema 1 has no checksums, and schemas newer than this release may have different ones.
  if (Number(number) === 1 || Number(number) > KEEPER_SCHEMA) return [];
  // Without the checkpoint, the next start replays the whole journal, which restores lost changes.
  await db.del<Uint8Array>(CHECKPOINT_KEY, { keyEncoding: VIEW.keyEncoding });
  return deleteUnsound(db);
}

async function deleteUnsound(db: Database): Promise<string[]> {
  const counts = new Map<string, number>();
  for await (const [key, value] of db.iterator<Uint8Array, Uint8Array>({ lt: LAST_KEY, ...VIEW })) {
    if (!hasChecksum(key) || (await isSound(db, key, value))) continue;
    await db.del<Uint8Array>(key, { keyEncoding: VIEW.keyEncoding });
    const kind = kindOf(key) ?? 'unknown';
    // A cold value counts with its stub.
    if (kind !== 'cold') counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return [...counts].map(([kind, count]) => `${count} entries of ${kind}`);
}

async function isSound(db: Database, key: Uint8Array, stored: Uint8Array): Promise<boolean> {
  const value = withoutChecksum(key, stored);
  if (value === undefined) return false;
  if (kindOf(key) === 'cold') return stubbedLength(await soundValue(db, stubKey(key))) === value.length;
  const length = kindOf(key) === 'agents' ? stubbedLength(value) : undefined;
  if (length !== undefined) return (await soundValue(db, coldKey(key)))?.length === length;
  return kindOf(key) !== 'ids' || (logPosition(key) !== undefined && isPackedIds(value));
}

async function soundValue(db: Database, key: Uint8Array): Promise<Uint8Array | undefined> {
  const stored = await db.get<Uint8Array, Uint8Array>(key, VIEW).catch((error: unknown) => {
    if (!isDamage(storeError(error))) throw error;
    return undefined;
  });
  return stored && withoutChecksum(key, stored);
}
