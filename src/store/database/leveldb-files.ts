/** Verifies the files of a closed LevelDB before LevelDB parses them, and takes their damage out before a repair. */
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Buffer } from '#platform';
import { open, rm } from '../../base/util/retry-while-held.ts';
import { damage, isDamage } from './abstract-level-operations.ts';
import { blankDamage, findLogDamage, intactLength } from './find-log-damage.ts';
import { findTableDamage, skipBlocks } from './find-table-damage.ts';
import { readNote, writeNote } from './folder-notes.ts';
import { readManifest, type Manifest } from './leveldb-manifest.ts';
import { keepLost } from './lost-folder.ts';

const TABLE: RegExp = /^[0-9]+\.ldb$/;
const LOG: RegExp = /^[0-9]+\.log$/;
/** Tables of about 2 MiB that are read while another is verified. Our choice: half of libuv's threads. */
const READERS = 2;

/** A log of which LevelDB will skip writes. */
export interface DamagedLog {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly found: string;
}

/**
 * Detects missing and corrupt files that LevelDB would not notice.
 * @returns whether there is no database yet
 * @throws HearsayError `HEARSAY_STORE_DAMAGED`, and errors of the disk
 */
export async function verifyFiles(folder: string): Promise<boolean> {
  const files = await readdir(folder);
  // Without CURRENT, LevelDB starts a new database and deletes the tables of the old one.
  if (!files.includes('CURRENT') && !files.some((file) => TABLE.test(file) || LOG.test(file))) return true;
  const { tables, log } = await manifestIn(folder, files);
  // A truncated manifest names a log that is gone. LevelDB would delete the table that has replaced it.
  if (log !== undefined && !files.includes(log)) throw damage('the log file is missing');
  const waiting = [...tables];
  const verify = async (): Promise<void> => {
    const read = reusingReader();
    for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
      if (!files.includes(name)) throw damage(`the file ${name} is missing`);
      if (findTableDamage(await read(join(folder, name))) !== undefined)
        throw damage(`${name} is cut short or has a wrong checksum`);
    }
  };
  await Promise.all(Array.from({ length: READERS }, verify)).finally(() => waiting.splice(0));
  return false;
}

/** Reads files into one buffer, since fresh memory costs more than the read. A result lasts until the next call. */
function reusingReader(): (path: string) => Promise<Uint8Array> {
  let buffer = new Uint8Array(0);
  return async (path) => {
    const file = await open(path);
    try {
      const { size } = await file.stat();
      if (size > buffer.length) buffer = new Uint8Array(size);
      const { bytesRead } = await file.read(buffer, 0, size, 0);
      // A short read is no proof of a short file.
      return bytesRead === size ? buffer.subarray(0, size) : await readFile(path);
    } finally {
      await file.close();
    }
  };
}

/** Call it before the database opens, which deletes the logs. */
export async function findDamagedLogs(folder: string): Promise<readonly DamagedLog[]> {
  const [closedLog, closedAt] = (await readNote(folder, 'closed-log'))?.toString().split(' ') ?? [];
  const damaged: DamagedLog[] = [];
  for (const name of await namesIn(folder, LOG)) {
    const bytes = await readFile(join(folder, name));
    const found = findLogDamage(bytes, name === closedLog ? Number(closedAt) : 0);
    if (found !== undefined) damaged.push({ name, bytes, found: `${name}: ${found}` });
  }
  return damaged;
}

/**
 * Notes how long the log of a closed database is. A truncated one would otherwise pass for a torn write, and the
 * journal does not have a keeper's records.
 */
export async function noteClosedLog(folder: string): Promise<void> {
  const name = (await namesIn(folder, LOG)).at(-1);
  if (name === undefined) return;
  const length = intactLength(await readFile(join(folder, name)));
  if (length === 0) return;
  await syncFile(join(folder, name));
  await writeNote(folder, 'closed-log', Buffer.from(`${name} ${length}`));
}

/**
 * Runs LevelDB's repair on intact bytes alone. Each corrupt file is copied to `lost` first.
 * @returns the names of the files that were missing or have lost entries, and the folder with the corrupt ones
 */
export async function repairSafely(
  folder: string,
  repair: () => Promise<void>,
): Promise<{ readonly lost: readonly string[]; readonly kept: string | undefined }> {
  const lost = [...(await missingFiles(folder))];
  let kept: string | undefined;
  // LevelDB moves files to `lost` under their own names, so the originals need other ones.
  for (const { name, bytes } of await findDamagedLogs(folder)) {
    kept = await keepLost(folder, `${name}.damaged`, bytes);
    lost.push(name);
  }
  for (const name of await namesIn(folder, LOG)) await blankLog(join(folder, name));
  for (const name of await namesIn(folder, TABLE)) {
    const table = await readFile(join(folder, name));
    const found = findTableDamage(table);
    if (found === undefined) continue;
    kept = await keepLost(folder, `${name}.damaged`, table);
    if (found === 'index' || found.data.length > 0) lost.push(name);
    if (found === 'index') await rm(join(folder, name));
    else await overwrite(join(folder, name), skipBlocks(table, found));
  }
  await repair();
  // LevelDB does not sync the tables that it has copied.
  for (const name of await namesIn(folder, TABLE)) if (lost.includes(name)) await syncFile(join(folder, name));
  return { lost, kept };
}

async function blankLog(path: string): Promise<void> {
  const log = await readFile(path);
  if (intactLength(log) < log.length) await overwrite(path, blankDamage(log));
}

async function missingFiles(folder: string): Promise<readonly string[]> {
  const files = await readdir(folder);
  try {
    const { tables, log } = await manifestIn(folder, files);
    return [...tables, ...(log === undefined ? [] : [log])].filter((name) => !files.includes(name));
  } catch (error) {
    if (isDamage(error)) return [];
    throw error;
  }
}

async function manifestIn(folder: string, files: readonly string[]): Promise<Manifest> {
  if (!files.includes('CURRENT')) throw damage('the file CURRENT is missing');
  const [name] = /^MANIFEST-[0-9]+(?=\n$)/.exec(await readFile(join(folder, 'CURRENT'), 'latin1')) ?? [];
  if (name === undefined) throw damage('the file CURRENT names no manifest');
  if (!files.includes(name)) throw damage(`the file ${name} is missing`);
  const manifest = await readFile(join(folder, name));
  if (findLogDamage(manifest) !== undefined) throw damage(`${name} has a checksum mismatch`);
  return readManifest(manifest);
}

/** Oldest first. */
async function namesIn(folder: string, pattern: RegExp): Promise<readonly string[]> {
  return (await readdir(folder)).filter((name) => pattern.test(name)).sort((a, b) => parseInt(a) - parseInt(b));
}

/** In place, so that a crash leaves the intact bytes. */
function overwrite(path: string, bytes: Uint8Array): Promise<void> {
  return writeFile(path, bytes, { flag: 'r+', flush: true });
}

async function syncFile(path: string): Promise<void> {
  const file = await open(path, 'r+');
  await file.datasync().finally(() => file.close());
}
