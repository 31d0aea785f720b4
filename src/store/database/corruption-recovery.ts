/**
 * Repairs a corrupt database. LevelDB repairs its files as far as it can, and entries that still have a wrong checksum
 * are deleted. The next start replays the whole journal. If no header is left, not even a copy, the whole folder is set
 * aside under a dated name.
 */
import { moveAside, moveBack, repairFiles } from '#database';
import { stubbedLength } from '../cold-values.ts';
import { CHECKPOINT_KEY } from '../journal/write-behind.ts';
import { isPackedIds } from '../seen/id-record.ts';
import { SOURCES_SECRET_BYTES } from '../seen/sender-hash-tags.ts';
import type { Store } from '../store.ts';
import { isDamage, put, storeError, SYNCED, VIEW, type Database, type Operation } from './abstract-level-operations.ts';
import type { SpareHeader } from './database-handle.ts';
import {
  agentEnd,
  agentKey,
  agentOf,
  coldKey,
  hasChecksum,
  INCARNATION_BYTES,
  INCARNATION_KEY,
  KEEPER_RANGE,
  kindOf,
  LAST_KEY,
  logPosition,
  SCHEMA_KEY,
  KEEPER_SCHEMA,
  SCHEMA_VERSION,
  schemaBytes,
  SOURCES_KEY,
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
    const { db, lost, kept, headerCopy, release } = await repairFiles(dir);
    const taken = await (async () => salvage(db, await headerCopy?.read()))().finally(release);
    return taken && { found, outcome: 'repaired', lost: [...taken, ...lost], kept };
  } catch (error) {
    if (isDamage(storeError(error))) return undefined;
    throw storeError(error);
  }
}

/**
 * Marks each agent that has entries as one that has run. The mark is written once, so the journal may no longer have
 * it, and without it the agent would not see its values. Closes the store if it fails.
 */
export async function restoreAgents(store: Store): Promise<void> {
  const { db, behind } = store.direct;
  const known = new Set(store.agents);
  const firstKey = async (gte: Uint8Array): Promise<Uint8Array | undefined> =>
    (await behind.read(() => db.keys<Uint8Array>({ gte, limit: 1, keyEncoding: VIEW.keyEncoding }).all()))[0];
  try {
    let key = await firstKey(agentKey('', 0));
    for (; key !== undefined && kindOf(key) === 'agents'; key = await firstKey(agentEnd(agentOf(key))))
      if (!known.has(agentOf(key))) store.append({ agent: agentOf(key) }, () => undefined);
    await store.flush();
  } catch (error) {
    await store.close();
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
 * Deletes entries with a wrong checksum, and completes the header.
 * @returns a description of the losses of each kind, or `undefined` if there is no readable header
 */
async function salvage(db: Database, spare: SpareHeader | undefined): Promise<string[] | undefined> {
  const schema = await db.get<Uint8Array, Uint8Array>(SCHEMA_KEY, VIEW);
  const number = schema === undefined ? '' : String.fromCharCode(...schema);
  const hasSchema = /^[1-9][0-9]*$/.test(number);
  if (!hasSchema && spare?.secret === undefined) return undefined;
  // Schema 1 has no checksums, and schemas newer than this release may have different ones.
  if (hasSchema && (Number(number) === 1 || Number(number) > KEEPER_SCHEMA)) return [];
  // Without the checkpoint, the next start replays the whole journal, which restores lost changes.
  await write(db, [{ type: 'del', key: CHECKPOINT_KEY }]);
  const lost = await deleteUnsound(db);
  const header = spare?.secret === undefined ? [] : await missingHeader(db, spare.secret, spare.incarnation);
  if (!hasSchema) header.push({ type: 'put', key: SCHEMA_KEY, value: schemaBytes(await schemaOf(db)) });
  if (header.length === 0) return lost;
  await write(db, header);
  return [...lost, `${header.length} entries of header`];
}

/** Draws the bytes that no copy has. A new incarnation makes the pals forget their cursors. */
async function missingHeader(db: Database, secret: Uint8Array, incarnation?: Uint8Array): Promise<Operation[]> {
  const operations: Operation[] = [];
  const entries = [
    [SOURCES_KEY, SOURCES_SECRET_BYTES, secret],
    [INCARNATION_KEY, INCARNATION_BYTES, incarnation],
  ] as const;
  for (const [key, length, known = []] of entries) {
    if ((await soundValue(db, key))?.length === length) continue;
    const value = crypto.getRandomValues(new Uint8Array(length));
    value.set(known);
    operations.push(put(key, value));
  }
  return operations;
}

/** Each schema with a journal is valid as the current one, since the later steps only add forms. */
async function schemaOf(db: Database): Promise<number> {
  const records = await db.keys<Uint8Array>({ ...KEEPER_RANGE, limit: 1, keyEncoding: VIEW.keyEncoding }).all();
  return records.length > 0 ? KEEPER_SCHEMA : SCHEMA_VERSION;
}

function write(db: Database, operations: Operation[]): Promise<void> {
  return db.batch<Uint8Array, Uint8Array>(operations, SYNCED);
}

async function deleteUnsound(db: Database): Promise<string[]> {
  const counts = new Map<string, number>();
  const unsound: Operation[] = [];
  for await (const [key, value] of db.iterator<Uint8Array, Uint8Array>({ lt: LAST_KEY, ...VIEW })) {
    if (!hasChecksum(key) || (await isSound(db, key, value))) continue;
    unsound.push({ type: 'del', key });
    const kind = kindOf(key) ?? 'unknown';
    // A cold value counts with its stub.
    if (kind !== 'cold') counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  await write(db, unsound);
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
