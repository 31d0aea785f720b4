/**
 * Reads from LevelDB's manifest which files the database needs (its db/version_edit.cc). A crash can leave other tables
 * behind, also half-written ones. Sans-I/O.
 */
import { writesIn } from './find-log-damage.ts';
import { LevelDbReader } from './leveldb-reader.ts';

const COMPARATOR = 1;
const LOG_NUMBER = 2;
const COMPACT_POINTER = 5;
const DELETED_FILE = 6;
const NEW_FILE = 7;

export interface Manifest {
  readonly tables: readonly string[];
  /** The oldest log whose writes are in no table. A new or repaired database has none until it is opened. */
  readonly log: string | undefined;
}

export function readManifest(manifest: Uint8Array): Manifest {
  const tables = new Set<number>();
  let log = 0;
  for (const write of writesIn(manifest)) {
    // An edit lists its deleted files first, so a table that moves to another level stays.
    for (const edit = new LevelDbReader(write); !edit.isDone;) {
      const tag = edit.varint();
      const first = edit.varint();
      if (tag === LOG_NUMBER) log = first;
      else if (tag === COMPARATOR) edit.take(first);
      else if (tag === COMPACT_POINTER) edit.take(edit.varint());
      else if (tag === DELETED_FILE) tables.delete(edit.varint());
      else if (tag === NEW_FILE) tables.add(readNewFile(edit));
    }
  }
  return { tables: [...tables].map((table) => nameOf(table, 'ldb')), log: log === 0 ? undefined : nameOf(log, 'log') };
}

/** Reads a table's number, and skips its size, its smallest key and its largest. */
function readNewFile(edit: LevelDbReader): number {
  const number = edit.varint();
  edit.varint();
  edit.take(edit.varint());
  edit.take(edit.varint());
  return number;
}

function nameOf(number: number, extension: string): string {
  return `${String(number).padStart(6, '0')}.${extension}`;
}
