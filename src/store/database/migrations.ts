/**
 * Schema migrations, applied one step at a time. A step rewrites every value, in key order. Each batch records its
 * progress, so an interrupted step can resume. The new schema number is written first, so earlier releases refuse a
 * half-migrated database.
 */
import { ID_BYTES } from '../../base/ids.ts';
import { readsSynchronously, separated } from '../cold-values.ts';
import { ID_RECORD_BYTES } from '../seen/id-record.ts';
import { damage, SYNCED, VIEW, type Database, type Operation } from './abstract-level-operations.ts';
import {
  hasChecksum,
  kindOf,
  LAST_KEY,
  MIGRATING_KEY,
  SCHEMA_KEY,
  SCHEMA_VERSION,
  schemaBytes,
  valueName,
} from './key-layout.ts';
import { withChecksum } from './checksum.ts';

/** Converts one database value to the next schema. `undefined` deletes the entry, and operations replace it. */
type Step = (key: Uint8Array, value: Uint8Array) => Uint8Array | Operation[] | undefined;

/** `STEPS[n]` migrates from schema n + 1 to n + 2. Never change a step that was released. */
const STEPS: readonly Step[] = [addChecksumsAndWiden, dropLogs, keepAll, keepAll, keepAll, separateCold];
/** The limits of one migration batch, in entries and in bytes. Our choice: a few full batches of the store. */
const BATCH_ENTRIES = 1000;
const BATCH_BYTES: number = 1024 * 1024;
const NOTHING: Uint8Array = new Uint8Array(0);
const SCHEMA_1_RECORD_BYTES = 33;

/**
 * Brings a database to {@link SCHEMA_VERSION}. An interrupted migration is finished first.
 * @param version the schema version in the database's header
 * @throws HearsayError `HEARSAY_STORE_DAMAGED` for an invalid value, and errors of the database
 */
export async function migrate(db: Database, version: number): Promise<void> {
  const stoppedAt = await db.get<Uint8Array, Uint8Array>(MIGRATING_KEY, VIEW);
  if (stoppedAt !== undefined) await finish(db, version - 1, stoppedAt);
  for (let from = version; from < SCHEMA_VERSION; from += 1) {
    await db.batch<Uint8Array, Uint8Array>(
      [
        { type: 'put', key: SCHEMA_KEY, value: schemaBytes(from + 1) },
        { type: 'put', key: MIGRATING_KEY, value: NOTHING },
      ],
      SYNCED,
    );
    await finish(db, from, NOTHING);
  }
}

/** Completes the step from schema `from`. @param after the last key that is already migrated */
async function finish(db: Database, from: number, after: Uint8Array): Promise<void> {
  const step = STEPS[from - 1];
  if (step === undefined) throw damage(`it notes an unknown migration from schema ${from}`);
  const changesNothing = step === keepAll || (step === separateCold && !readsSynchronously(db));
  if (!changesNothing) await rewrite(db, step, after);
  await db.del<Uint8Array>(MIGRATING_KEY, SYNCED);
}

async function rewrite(db: Database, step: Step, after: Uint8Array): Promise<void> {
  const range = { gt: after, lt: LAST_KEY, highWaterMarkBytes: BATCH_BYTES, ...VIEW };
  const iterator = db.iterator<Uint8Array, Uint8Array>(range);
  try {
    for (
      let entries = await iterator.nextv(BATCH_ENTRIES);
      entries.length > 0;
      entries = await iterator.nextv(BATCH_ENTRIES)
    ) {
      const puts = entries
        .filter(([key]) => hasChecksum(key))
        .flatMap(([key, value]) => changed(key, value, step(key, value)));
      const done = { type: 'put' as const, key: MIGRATING_KEY, value: entries.at(-1)![0] };
      await db.batch<Uint8Array, Uint8Array>([...puts, done], SYNCED);
    }
  } finally {
    await iterator.close();
  }
}

function changed(key: Uint8Array, before: Uint8Array, value: ReturnType<Step>): Operation[] {
  if (Array.isArray(value)) return value;
  if (value === before) return [];
  return [value === undefined ? { type: 'del', key } : { type: 'put', key, value }];
}

/**
 * Only raises the schema number, so that earlier releases refuse a format that groups migrate themselves.
 * - 3 to 4: documents are stored as hash-linked chains.
 * - 4 to 5: older messages are stored in blocks.
 * - 5 to 6: groups may have protocol v3.
 */
function keepAll(_key: Uint8Array, value: Uint8Array): Uint8Array {
  return value;
}

/** Schema 6 to 7: the large values of logs become cold. An object converts its own keys when it starts. */
function separateCold(key: Uint8Array, value: Uint8Array): Uint8Array | Operation[] {
  return separated(key, value) ?? value;
}

/** Schema 2 to 3: rumors move to the journal. Those still pending for pals or agents are lost in this step. */
function dropLogs(key: Uint8Array, value: Uint8Array): Uint8Array | undefined {
  const isOwed = kindOf(key) === 'values' && valueName(key).startsWith('~owed');
  return kindOf(key) === undefined || isOwed ? undefined : value;
}

/**
 * Schema 1 to 2: every value gets a checksum. Every id record gets three bytes for its source and its agent, which are
 * zero because schema 1 did not record them.
 */
function addChecksumsAndWiden(key: Uint8Array, value: Uint8Array): Uint8Array {
  return withChecksum(key, kindOf(key) === 'ids' ? widenIdRecords(value) : value);
}

function widenIdRecords(value: Uint8Array): Uint8Array {
  const count = value.length / SCHEMA_1_RECORD_BYTES;
  if (!Number.isInteger(count)) throw damage(`a batch of ids has ${value.length} bytes`);
  const wider = new Uint8Array(count * ID_RECORD_BYTES);
  for (let i = 0; i < count; i += 1) {
    const at = i * SCHEMA_1_RECORD_BYTES;
    wider.set(value.subarray(at, at + ID_BYTES + 1), i * ID_RECORD_BYTES);
  }
  return wider;
}
