/**
 * Read-only statistics of a node's database. They come from a temporary copy, since LevelDB writes whenever it opens a
 * database.
 */
import { copyFile, mkdtemp, readdir, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../../base/errors.ts';
import { JOURNAL_PREFIX } from '../../../store/journal/segment-files.ts';
import { ID_RECORD_BYTES } from '../../../store/seen/id-record.ts';
import {
  DATABASE_FOLDER,
  damage,
  isDamage,
  storeError,
  VIEW,
  type Database,
} from '../../../store/database/abstract-level-operations.ts';
import {
  agentOf,
  BUCKET_MS,
  hasChecksum,
  kindOf,
  LAST_KEY,
  logPosition,
  SCHEMA_KEY,
} from '../../../store/database/key-layout.ts';
import { verifyFiles } from '../../../store/database/leveldb-files.ts';
import { loadLevel } from '../../../store/database/leveldb-module-loader.ts';
import { withoutChecksum } from '../../../store/database/checksum.ts';
import { rm } from '../../../base/util/retry-while-held.ts';

/** Statistics of a database. The sizes of entries count keys and values, before LevelDB compresses them. */
export interface Inspection {
  readonly schema: number;
  /** The total size of all files. */
  readonly diskBytes: number;
  /** The number of entries with a wrong checksum. */
  readonly damaged: number;
  readonly ids: LogInspection;
  /** The size of the journal, which holds rumors and the most recent changes. */
  readonly journalBytes: number;
  readonly agents: readonly AgentInspection[];
  /** The count and size of the values that belong to the node itself, not to an agent, such as the address book. */
  readonly values: { readonly count: number; readonly bytes: number };
}

export interface LogInspection {
  /** The number of database entries in the seen-log (the seen-set on disk). Each holds a batch of rumor ids. */
  readonly groups: number;
  /** The number of id records in the seen-log. A rumor id counts once for each time that it was written. */
  readonly records: number;
  readonly bytes: number;
  /** The start of the oldest six-hour period with ids in the seen-log, in ms since 1970. `undefined` if it has none. */
  readonly oldestMs: number | undefined;
  /** The start of the newest six-hour period with ids in the seen-log, in ms since 1970. */
  readonly newestMs: number | undefined;
}

export interface AgentInspection {
  readonly name: string;
  readonly entries: number;
  readonly bytes: number;
}

/** The most attempts at a consistent copy, as a busy node changes its files. Our choice: 1 in 12 failed. */
const MAX_COPIES = 5;

/**
 * Reads the database in `<dir>/db`. A node may be using it, and it may have any schema.
 * @throws HearsayError `HEARSAY_STORE_DAMAGED` if it cannot be opened, `HEARSAY_STORE_FAILED` if there is none, or no
 *   room for the copy
 */
export async function inspectStore(dir: string): Promise<Inspection> {
  for (let copies = 1; ; copies += 1) {
    try {
      return await inspectCopy(dir);
    } catch (error) {
      if (!isDamage(error) || copies === MAX_COPIES) throw error;
    }
  }
}

async function inspectCopy(dir: string): Promise<Inspection> {
  const copy = await mkdtemp(join(tmpdir(), 'hearsay-inspect-'));
  try {
    const { diskBytes, journalBytes } = await copyFiles(join(dir, DATABASE_FOLDER), copy);
    await verifyFiles(copy);
    const { Level } = await loadLevel();
    const db: Database = new Level<unknown, unknown>(copy, { createIfMissing: false });
    await db.open();
    try {
      const found = await read(db);
      return { diskBytes, ...found, journalBytes: found.journalBytes + journalBytes };
    } finally {
      await db.close();
    }
  } catch (error) {
    throw storeError(error);
  } finally {
    await rm(copy, { recursive: true });
  }
}

/** Copies all files except the journal. @returns the total size, and the journal's share of it */
async function copyFiles(
  from: string,
  to: string,
): Promise<{ readonly diskBytes: number; readonly journalBytes: number }> {
  let diskBytes = 0;
  let journalBytes = 0;
  const files = await readdir(from).catch((cause: unknown) => {
    throw new HearsayError('HEARSAY_STORE_FAILED', {
      field: 'dir',
      message: `There is no database in ${from}.`,
      value: from,
      cause,
    });
  });
  if (!files.includes('CURRENT')) throw damage('the file CURRENT is missing');
  // A running node may delete files during the copy. Such files are skipped.
  for (const file of files.filter((name) => name !== 'LOCK')) {
    const found = await stat(join(from, file)).catch(() => undefined);
    if (found?.isFile() !== true) continue;
    diskBytes += found.size;
    if (file.startsWith(JOURNAL_PREFIX)) journalBytes += found.size;
    else await copyFile(join(from, file), join(to, file)).catch(ignoreMissing);
  }
  return { diskBytes, journalBytes };
}

function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error;
}

class LogCount {
  groups = 0;
  records = 0;
  bytes = 0;
  oldestMs: number | undefined;
  newestMs: number | undefined;

  add(key: Uint8Array, bytes: number, records: number): void {
    const at = logPosition(key);
    this.groups += 1;
    this.records += records;
    this.bytes += bytes;
    if (at !== undefined) this.newestMs = at.bucket * BUCKET_MS;
    this.oldestMs ??= this.newestMs;
  }
}

async function read(db: Database): Promise<Omit<Inspection, 'diskBytes'>> {
  const schema = await db.get<Uint8Array, Uint8Array>(SCHEMA_KEY, VIEW);
  if (schema === undefined) throw damage('the schema version is missing');
  const ids = new LogCount();
  let journalBytes = 0;
  const agents = new Map<string, { name: string; entries: number; bytes: number }>();
  const values = { count: 0, bytes: 0 };
  let damaged = 0;
  for await (const [key, stored] of db.iterator<Uint8Array, Uint8Array>({ lt: LAST_KEY, ...VIEW })) {
    const bytes = key.length + stored.length;
    const value = hasChecksum(key) ? withoutChecksum(key, stored) : stored;
    if (value === undefined) damaged += 1;
    switch (kindOf(key)) {
      case 'ids':
        ids.add(key, bytes, Math.floor((value?.length ?? 0) / ID_RECORD_BYTES));
        break;
      case 'journal':
        journalBytes += bytes;
        break;
      case 'keeper':
      case 'cold':
      case 'agents': {
        const name = kindOf(key) === 'keeper' ? 'hearsay/kept' : agentOf(key);
        const agent = agents.get(name) ?? { name, entries: 0, bytes: 0 };
        agents.set(name, {
          name,
          entries: agent.entries + Number(kindOf(key) !== 'cold'),
          bytes: agent.bytes + bytes,
        });
        break;
      }
      case 'values':
        values.count += 1;
        values.bytes += bytes;
        break;
      default:
    }
  }
  return {
    schema: Number(String.fromCharCode(...schema)),
    damaged,
    ids: { ...ids },
    journalBytes,
    agents: [...agents.values()],
    values,
  };
}
