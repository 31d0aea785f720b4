/** Reads and writes a node's database past its journal, in turn with the write-behind buffer. */
import { Buffer } from '#platform';
import { HearsayError } from '../../base/errors.ts';
import {
  batchesOf,
  checkedValue,
  rootCause,
  storeError,
  VIEW,
  type Operation,
} from '../database/abstract-level-operations.ts';
import { KEEPER_RANGE, KEEPER_SCHEMA, SCHEMA_KEY, schemaBytes } from '../database/key-layout.ts';
import type { Journal } from '../journal/journal-interface.ts';
import type { AgentCompactionPort } from '../purge/force-leveldb-compaction.ts';
import { PAGE_BYTES, textOf } from './keeper-database.ts';

export interface DirectAccess extends AgentCompactionPort {
  readonly journal: Journal;
  /** Whether every write must survive a power cut. */
  readonly isSynced: boolean;
  /** Notes a failed read, so that the next start verifies and repairs the database. @returns its argument */
  readonly unreadable: (error: HearsayError) => HearsayError;
}

type RawEntry = readonly [key: Uint8Array, value: Uint8Array];

const PREFIX = textOf(KEEPER_RANGE.gte);

export const keeperKey = (name: string): Uint8Array => Buffer.from(PREFIX + name);
export const keeperName = (key: Uint8Array): string => textOf(key).slice(PREFIX.length);

/** The first entries of a range, verified. No iterator outlives the call, so none pins what a purge has to remove. */
export function readPage(
  access: DirectAccess,
  gte: Uint8Array,
  lt: Uint8Array,
  pageBytes: number = PAGE_BYTES,
): Promise<readonly RawEntry[]> {
  const read = async (): Promise<RawEntry[]> => {
    for await (const batch of batchesOf(access.db, { gte, lt }, pageBytes)) return pageIn(batch, pageBytes);
    return [];
  };
  return access.behind.read(read).catch((error: unknown) => Promise.reject(access.unreadable(storeError(error))));
}

function pageIn(batch: readonly RawEntry[], pageBytes: number): RawEntry[] {
  const page: RawEntry[] = [];
  let bytes = 0;
  for (const [key, stored] of batch) {
    if (bytes > pageBytes) break;
    page.push([key, checkedValue(key, stored, 'a record of the keeper')]);
    bytes += stored.length;
  }
  return page;
}

/** Writes atomically. Nobody else writes while `prepare` runs. @throws HearsayError `HEARSAY_STORE_FAILED` */
export async function writeBatch(
  { db, behind, isSynced }: DirectAccess,
  prepare: () => Operation[] | Promise<Operation[]>,
): Promise<void> {
  const options = { ...VIEW, sync: isSynced };
  try {
    await behind.writeAside(async () => {
      await db.batch<Uint8Array, Uint8Array>(await prepare(), options).catch((error: unknown) => {
        behind.failed();
        throw error;
      });
    });
  } catch (cause) {
    throw cause instanceof HearsayError ? cause : notWritable(cause);
  }
}

/** Makes earlier releases refuse the database. Call it before the first commit. */
export async function markAsKeeper(access: DirectAccess): Promise<void> {
  const schema = await access.behind.read(() => access.db.get<Uint8Array, Uint8Array>(SCHEMA_KEY, VIEW));
  if (Number(textOf(schema)) < KEEPER_SCHEMA)
    await writeBatch(access, () => [{ type: 'put', key: SCHEMA_KEY, value: schemaBytes(KEEPER_SCHEMA) }]);
}

export function notWritable(cause: unknown): HearsayError {
  const message = `The database takes nothing now: ${rootCause(cause).message}. Is the disk full?`;
  return new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message, cause });
}
