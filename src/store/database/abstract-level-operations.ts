/**
 * Helpers for the `abstract-level` database: its type, encodings, checksummed values, range scans and error mapping.
 */
import type { Buffer } from '#platform';
import type { AbstractLevel } from 'abstract-level';
import { HearsayError } from '../../base/errors.ts';
import { withChecksum, writeChecksum, withoutChecksum } from './checksum.ts';

/**
 * Any `abstract-level` database, whatever its encodings. `AbstractLevel` is invariant in its type parameters, so no
 * type narrower than `any` accepts every database.
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type AnyLevel = AbstractLevel<any, any, any>;

/** The database as hearsay uses it: each read and write names its key and value encodings. */
export type Database = AbstractLevel<string | Uint8Array | Buffer, unknown, unknown>;

/** The options that make keys and values bytes, whatever the database's default encodings are. */
export const VIEW = { keyEncoding: 'view', valueEncoding: 'view' } as const;

/**
 * For each write that a later one relies on. A synced batch does not cover the earlier ones, since LevelDB does not
 * sync a log that it leaves.
 */
export const SYNCED = { keyEncoding: 'view', valueEncoding: 'view', sync: true } as const;

/** LevelDB's folder in a node's directory. */
export const DATABASE_FOLDER = 'db';

export type Operation =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array };

/** The operation that puts a value followed by its checksum. */
export function put(key: Uint8Array, value: Uint8Array): Operation {
  return { type: 'put', key, value: withChecksum(key, value) };
}

/**
 * Like {@link put}, for a value with free bytes for the checksum at its end. The database takes ownership of the array.
 */
export function putInPlace(key: Uint8Array, padded: Uint8Array): Operation {
  writeChecksum(key, padded);
  return { type: 'put', key, value: padded };
}

/**
 * Checks a value and removes its checksum.
 * @param what names the value in the error
 * @throws HearsayError `HEARSAY_STORE_DAMAGED`
 */
export function checkedValue(key: Uint8Array, value: Uint8Array, what: string): Uint8Array {
  const plain = withoutChecksum(key, value);
  if (plain === undefined) throw damage(`${what} has a wrong checksum`);
  return plain;
}

/** Reads and verifies a value. @throws HearsayError `HEARSAY_STORE_DAMAGED`, and errors of the database */
export async function readChecked(db: Database, key: Uint8Array, what: string): Promise<Uint8Array | undefined> {
  const value = await db.get<Uint8Array, Uint8Array>(key, VIEW);
  return value && checkedValue(key, value, what);
}

/** Converts a database error. An I/O error is no corruption: it may be transient, and the data still exist. */
export function storeError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  const cause = rootCause(error);
  if (cause.code === 'LEVEL_CORRUPTION') return damage(cause.message, error);
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `The database cannot be read: ${cause.message}`,
    value: cause.message,
    cause: error,
  });
}

/** Whether an error is a `HEARSAY_STORE_DAMAGED`, which means that stored data are lost or corrupt. */
export function isDamage(error: unknown): error is HearsayError {
  return error instanceof HearsayError && error.code === 'HEARSAY_STORE_DAMAGED';
}

/** Creates the error for corruption. @param found completes "The database is damaged: …". It must not contain data. */
export function damage(found: string, cause?: unknown): HearsayError {
  return new HearsayError('HEARSAY_STORE_DAMAGED', {
    field: 'store',
    message: `The database is damaged: ${found}`,
    value: found,
    cause,
  });
}

/**
 * The innermost `cause` of an error, since `abstract-level` wraps errors. The cause need not be an `instanceof Error`:
 * native errors may come from another realm.
 */
export function rootCause(error: unknown): { readonly code: unknown; readonly message: string } {
  let root = error as
    { readonly code?: unknown; readonly message?: unknown; readonly cause?: unknown } | null | undefined;
  while (typeof root?.cause === 'object' && root.cause !== null) root = root.cause;
  return { code: root?.code, message: String(root?.message ?? root) };
}

/** The read-ahead of a range scan, in entries. Our choice: more than a few hundred is no faster. */
const READ_AHEAD = 1000;

/** Reads a range in batches, which halves the time. Only LevelDB honours their size limit, `bytes`. */
export async function* batchesOf(
  db: Database,
  range: { readonly gte: Uint8Array; readonly lt: Uint8Array },
  bytes: number,
): AsyncGenerator<readonly (readonly [key: Uint8Array, value: Uint8Array])[]> {
  const options = { ...range, highWaterMarkBytes: bytes, ...VIEW };
  const iterator = db.iterator<Uint8Array, Uint8Array>(options);
  try {
    for (let batch = await iterator.nextv(READ_AHEAD); batch.length > 0; batch = await iterator.nextv(READ_AHEAD))
      yield batch;
  } finally {
    await iterator.close();
  }
}

const doubleBytes = new Uint8Array(8);
const doubleView = new DataView(doubleBytes.buffer);

/** Encodes a number as a big-endian double. */
export function double(value: number): Uint8Array {
  doubleView.setFloat64(0, value);
  return doubleBytes.slice();
}

/** The reverse of {@link double}. @returns `undefined` for a value of another length */
export function readDouble(value: Uint8Array): number | undefined {
  return value.length === 8 ? new DataView(value.buffer, value.byteOffset, 8).getFloat64(0) : undefined;
}

/** A saved position of the journal, or 0. */
export async function readPosition(db: Database, key: Uint8Array): Promise<number> {
  const noted = await readChecked(db, key, 'a value of the node');
  return (noted && readDouble(noted)) ?? 0;
}

/** Copies an operation's bytes, since views would keep the whole journal segment in RAM. */
export function ownOperation(operation: Operation): Operation {
  const key = operation.key.slice();
  return operation.type === 'put' ? { type: 'put', key, value: operation.value.slice() } : { type: 'del', key };
}
