/**
 * The second copy of the node's trust: the file `db.trust`, beside the database's folder so that a set-aside leaves it.
 *
 *     offset 0    the incarnation, in 32 hex digits
 *     offset 32   f64  the journal's position up to which the copy has all changes
 *     offset 40   u32  the length of the records
 *     offset 44   u32  their CRC-32
 *     offset 48   u8   1 if the store was closed at that position
 *     offset 49   u32  the checksum of this header
 *     offset 53        records, as in the journal: all entries, and then each commit's changes
 *
 * The header is rewritten in place, so a truncated file never passes for an earlier state. A power cut can leave it
 * invalid. That is harmless, since the journal was synced first, and the next start writes the copy anew.
 */
import { closeSync, fdatasync, openSync, rmSync, writeSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Buffer, crc32 } from '#platform';
import { extendGitIgnore } from '../base/platform/seed-file.ts';
import { concat } from '../base/util/concat.ts';
import { retryWhileHeld } from '../base/util/retry-while-held.ts';
import { syncDirectory } from '../base/util/sync-directory.ts';
import type { Operation } from './database/abstract-level-operations.ts';
import { CHECKSUM_BYTES, withChecksum, withoutChecksum } from './database/checksum.ts';
import { encodeRecord, readRecords } from './journal/record-format.ts';
import { nameOf } from './journal/write-behind.ts';
import { SavedMembership } from './saved-membership.ts';
import { isConfig } from './saved-trust.ts';
import type { LoadedTrust, TrustCopy, TrustEntries, TrustRecovery } from './trust-copy.ts';
import { areSame, recoverTrust, type CopiedTrust } from './trust-recovery.ts';

const FILE_NAME = 'db.trust';
/** The header's checksum covers it, so a file of another format counts as missing. */
const FORMAT: Uint8Array = Buffer.from('hearsay-trust-2');
const FIELD_BYTES = 49;
const HEADER_BYTES: number = FIELD_BYTES + CHECKSUM_BYTES;
/** The file is written anew once it has twice as many changes as entries, and this many more (our choice). */
const SPARE_CHANGES = 256;
/** The same for its bytes, since each change of a membership log holds the whole log. */
const SPARE_BYTES: number = 2 ** 20;
const NOTHING = new Uint8Array(0);

/** The records of a valid file. */
interface Extent {
  readonly length: number;
  readonly crc: number;
  readonly changes: number;
}

const EMPTY: Extent = { length: 0, crc: 0, changes: 0 };

/** @param failed called when a write has failed */
export async function openTrustCopy(
  dir: string,
  isSynced: boolean,
  failed: (cause: unknown) => void,
): Promise<TrustCopy | undefined> {
  const bytes = await retryWhileHeld(() => readFile(join(dir, FILE_NAME))).catch(() => undefined);
  if (bytes === undefined) await extendGitIgnore(dir).catch(() => undefined);
  return new TrustFile(dir, isSynced, failed, bytes && decode(bytes));
}

class TrustFile implements TrustCopy {
  readonly #dir: string;
  readonly #isSynced: boolean;
  readonly #failed: (cause: unknown) => void;
  readonly #membership = new SavedMembership();
  #found: CopiedTrust | undefined;
  /** The size of the entries when the file was read, or last written anew. */
  #entryBytes: number;
  /** `undefined` if the file must be written anew. */
  #extent: Extent | undefined;
  #incarnation = '';
  /** Whether the disk may have a valid file with entries, which an unsynced write could leave in force. */
  #hadEntries: boolean;

  constructor(dir: string, isSynced: boolean, failed: (cause: unknown) => void, found?: CopiedTrust & Extent) {
    this.#dir = dir;
    this.#isSynced = isSynced;
    this.#failed = failed;
    this.#found = found;
    this.#entryBytes = bytesOf(found?.entries.values() ?? []);
    this.#hadEntries = (found?.length ?? 0) > 0;
    this.#extent = found && { length: found.length, crc: found.crc, changes: found.changes };
  }

  recover(loaded: LoadedTrust): TrustRecovery {
    const found = this.#found;
    this.#found = undefined;
    this.#incarnation = loaded.incarnation;
    if (found?.incarnation !== loaded.incarnation || !areSame(found.entries, loaded.entries)) this.#extent = undefined;
    return recoverTrust(loaded, found);
  }

  write(changes: readonly Operation[], all: TrustEntries, end: number): Promise<void> | undefined {
    const { changes: count, length } = this.#extent ?? EMPTY;
    const isWasteful = count > 2 * all.size + SPARE_CHANGES || length > 2 * this.#entryBytes + SPARE_BYTES;
    // An erased app or group must leave no trace.
    const erases = changes.some(({ type, key }) => type === 'del' && (isConfig(key) || this.#membership.covers(key)));
    if (isWasteful || erases) this.#extent = undefined;
    return this.#write(changes, all, end, false);
  }

  close(all: TrustEntries, end: number): Promise<void> | undefined {
    return this.#write([], all, end, true);
  }

  #write(changes: readonly Operation[], all: TrustEntries, end: number, isClosed: boolean): Promise<void> | undefined {
    const isNew = this.#extent === undefined;
    const before = this.#extent ?? EMPTY;
    const operations = isNew ? [...all.values()] : changes;
    if (isNew) this.#entryBytes = bytesOf(operations);
    const added =
      operations.length === 0 ? NOTHING : concat(encodeRecord({ operations, ids: NOTHING, rumors: [] }, 0).pieces);
    const extent = {
      length: before.length + added.length,
      crc: added.length === 0 ? before.crc : crc32(added, before.crc),
      changes: before.changes + operations.length,
    };
    let fd: number | undefined;
    try {
      fd = openSync(join(this.#dir, FILE_NAME), isNew ? 'w' : 'r+', 0o600);
      writeAll(fd, added, HEADER_BYTES + before.length);
      writeAll(fd, headerOf(this.#incarnation, end, isClosed, extent), 0);
      this.#extent = extent;
    } catch (error) {
      if (fd !== undefined) closeSync(fd);
      this.#discard();
      // Somebody may have deleted the file, or another program may hold it for a moment.
      return isNew ? void this.#failed(error) : this.#write([], all, end, isClosed);
    }
    this.#hadEntries ||= added.length > 0;
    // A header that only moves the position needs no sync: the one before it is true, too.
    if (this.#isSynced && (added.length > 0 || (isNew && this.#hadEntries))) return this.#sync(fd, before.length === 0);
    return void closeSync(fd);
  }

  /** @param isNew whether the file's name may be unsynced */
  async #sync(fd: number, isNew: boolean): Promise<void> {
    try {
      await promisify(fdatasync)(fd).finally(() => closeSync(fd));
      if (isNew) syncDirectory(this.#dir);
    } catch (error) {
      this.#discard();
      this.#failed(error);
    }
  }

  /** A copy that lacks a resolved call would bring back wider trust. Deleting it works on a full disk, too. */
  #discard(): void {
    this.#extent = undefined;
    try {
      rmSync(join(this.#dir, FILE_NAME), { force: true });
      if (this.#isSynced) syncDirectory(this.#dir);
    } catch {
      // The failure of the write is reported.
    }
  }
}

function bytesOf(entries: Iterable<Operation>): number {
  let bytes = 0;
  for (const one of entries) bytes += one.key.length + (one.type === 'put' ? one.value.length : 0);
  return bytes;
}

function writeAll(fd: number, bytes: Uint8Array, position: number): void {
  if (bytes.length > 0 && writeSync(fd, bytes, 0, bytes.length, position) < bytes.length)
    throw new Error('no space left on device');
}

function headerOf(incarnation: string, end: number, isClosed: boolean, { length, crc }: Extent): Uint8Array {
  const fields = Buffer.alloc(FIELD_BYTES);
  fields.write(incarnation, 'latin1');
  fields.writeDoubleBE(end, 32);
  fields.writeUInt32BE(length, 40);
  fields.writeUInt32BE(crc, 44);
  fields.writeUInt8(Number(isClosed), 48);
  return withChecksum(FORMAT, fields);
}

/** @returns `undefined` unless the header and all its records are intact */
function decode(bytes: Buffer): (CopiedTrust & Extent) | undefined {
  if (withoutChecksum(FORMAT, bytes.subarray(0, HEADER_BYTES))?.length !== FIELD_BYTES) return undefined;
  const [length, crc] = [bytes.readUInt32BE(40), bytes.readUInt32BE(44)];
  const records = new Uint8Array(bytes.subarray(HEADER_BYTES, HEADER_BYTES + length));
  if (records.length !== length || crc32(records) !== crc) return undefined;
  const entries = new Map<string, Operation>();
  let changes = 0;
  const operation = (one: Operation): void => {
    changes += 1;
    if (one.type === 'put') entries.set(nameOf(one.key), one);
    else entries.delete(nameOf(one.key));
  };
  readRecords(records, 0, () => ({ operation, rumors: () => undefined }));
  const incarnation = bytes.toString('latin1', 0, 32);
  return { incarnation, end: bytes.readDoubleBE(32), isClosed: bytes[48] === 1, entries, length, crc, changes };
}
