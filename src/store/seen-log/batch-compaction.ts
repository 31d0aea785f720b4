/**
 * Merges small batches of the seen-log into full ones, with one record for each id that is still in the seen-set. A
 * million batches of one id would take seconds to load.
 *
 * The seen-log is truncated by deleting all batches before a position that was recorded earlier (truncation-points.ts).
 * A merged batch takes the database key of the last batch that went into it, so no id moves to an earlier position,
 * where a truncation would delete it too soon.
 */
import { ID_BYTES, MAX_SEEN_IDS } from '../../base/ids.ts';
import {
  batchesOf,
  checkedValue,
  putInPlace,
  SYNCED,
  type Database,
  type Operation,
} from '../database/abstract-level-operations.ts';
import { logKey, logPosition, type LogPosition } from '../database/key-layout.ts';
import { randomHashKey } from '../seen/random-hash-key.ts';
import { IdRing } from '../seen/id-ring.ts';
import { ID_RECORD_BYTES, mergeStates } from '../seen/id-record.ts';
import { GrowableBuffer } from './growable-buffer.ts';

/** The size of a full batch. Our choice: a million ids are then 140 batches. */
const FULL_BYTES: number = 256 * 1024;
/** The bytes that are read and processed in one event-loop turn. Our choice: a few ms of work. */
const READ_BYTES: number = 256 * 1024;

/** A run of adjacent batches of the seen-log that are merged into one. */
interface Run {
  readonly bucket: number;
  readonly keys: Uint8Array[];
  /** The offset in `merged` of each id's record. */
  readonly records: IdRing<{ readonly at: Uint32Array }>;
  readonly merged: GrowableBuffer;
  read: number;
}

/**
 * Merges the batches of the seen-log from `from` up to, but excluding, `before`.
 * @param remembers whether the id of the record at offset `at` is still in the seen-set
 * @returns the number of records by which the seen-log has shrunk
 */
export async function mergeIds(
  db: Database,
  from: LogPosition,
  before: LogPosition,
  remembers: (bytes: Uint8Array, at: number) => boolean,
): Promise<number> {
  let run: Run | undefined;
  let fewer = 0;
  for await (const batch of batchesOf(db, { gte: logKey(from), lt: logKey(before) }, READ_BYTES)) {
    for (const [key, value] of batch) {
      const bucket = logPosition(key)?.bucket ?? 0;
      if (
        run !== undefined &&
        (run.bucket !== bucket || run.records.size * ID_RECORD_BYTES + value.length > FULL_BYTES)
      ) {
        await write(db, run);
        fewer += run.read - run.records.size;
        run = undefined;
      }
      run ??= {
        bucket,
        keys: [],
        records: new IdRing(MAX_SEEN_IDS, randomHashKey(), (capacity) => ({ at: new Uint32Array(capacity) })),
        merged: new GrowableBuffer(),
        read: 0,
      };
      take(run, key, checkedValue(key, value, 'a batch of ids'), remembers);
    }
  }
  if (run === undefined) return fewer;
  await write(db, run);
  return fewer + run.read - run.records.size;
}

function take(
  run: Run,
  key: Uint8Array,
  value: Uint8Array,
  remembers: (bytes: Uint8Array, at: number) => boolean,
): void {
  run.keys.push(key);
  for (let at = 0; at < value.length; at += ID_RECORD_BYTES) {
    run.read += 1;
    if (!remembers(value, at)) continue;
    const before = run.records.findBytes(value, at);
    if (before < 0) {
      const to = run.merged.extend(ID_RECORD_BYTES);
      run.merged.bytes.set(value.subarray(at, at + ID_RECORD_BYTES), to);
      const slot = run.records.add();
      run.records.columns.at[slot] = to;
    } else {
      const state = run.records.columns.at[before]! + ID_BYTES;
      run.merged.bytes[state] = mergeStates(run.merged.bytes[state]!, value[at + ID_BYTES]!);
    }
  }
}

async function write(db: Database, { keys, records, merged, read }: Run): Promise<void> {
  if (keys.length === 1 && records.size === read) return;
  const last = keys.at(-1)!;
  const operations: Operation[] = keys
    .slice(0, records.size === 0 ? undefined : -1)
    .map((key) => ({ type: 'del', key }));
  if (records.size > 0) operations.push(putInPlace(last, merged.take()));
  await db.batch<Uint8Array, Uint8Array>(operations, SYNCED);
}
