/**
 * Physically erases values that were later overwritten or deleted, by zeroing them in the journal. Records keep their
 * positions and lengths, so the saved positions of rumors and checkpoints stay valid. The last change of each key is
 * kept, so replaying the journal after a repair gives the same state.
 */
import { crc32 } from '#platform';
import type { Operation } from '../database/abstract-level-operations.ts';
import { isKeyOf, writeUint32 } from '../database/key-layout.ts';
import type { Journal, Rewritten } from '../journal/journal-interface.ts';
import { ENTRY_BYTES, HEAD_BYTES, readRecords } from '../journal/record-format.ts';
import { nameOf, type WriteBehind } from '../journal/write-behind.ts';
import type { OpenReads } from '../open-reads.ts';

/** The size of one rewrite batch. Our choice: as much as the write-behind buffer holds. */
const REWRITE_BYTES: number = 4 * 1024 * 1024;

export interface ScrubPort {
  readonly journal: Journal;
  readonly behind: WriteBehind;
  readonly reads: OpenReads;
  /** Masks the record headers. See journal/record-format.ts. */
  readonly secret: number;
}

/**
 * Zeroes in the journal each value of these agents that a later record overwrites or deletes.
 * @param end the database has all changes before this position
 * @throws errors of the disk
 */
export async function scrubJournal(port: ScrubPort, agents: readonly string[], end: number): Promise<void> {
  const { journal, behind, reads, secret } = port;
  let records: Rewritten[] = [];
  let bytes = 0;
  const rewrite = async (): Promise<void> => {
    // Serialised with the database's writes, after which the journal may drop segments.
    await behind.read(() => journal.rewrite(records));
    [records, bytes] = [[], 0];
  };
  // Oldest first, so that after a crash no value outlives a newer value of its key.
  for (const [position, keys] of await reads.track(findSuperseded(port, agents, end))) {
    const record = await reads.track(readRecordAt(journal, position));
    blank(record, keys, secret);
    records.push({ position, record });
    bytes += record.length;
    if (bytes >= REWRITE_BYTES) await rewrite();
  }
  await rewrite();
}

/** Finds the values that a later record overwrites or deletes. @returns their keys by record position, in order */
async function findSuperseded(
  { journal, reads }: ScrubPort,
  agents: readonly string[],
  end: number,
): Promise<readonly (readonly [position: number, keys: ReadonlySet<string>])[]> {
  const tests = agents.map(isKeyOf);
  const lastPuts = new Map<string, number>();
  const superseded = new Map<number, Set<string>>();
  const note = ({ type, key }: Operation, position: number): void => {
    if (position >= end || !tests.some((isOurs) => isOurs(key))) return;
    const name = nameOf(key);
    const before = lastPuts.get(name);
    if (before !== undefined) superseded.set(before, (superseded.get(before) ?? new Set<string>()).add(name));
    if (type === 'put') lastPuts.set(name, position);
    else lastPuts.delete(name);
  };
  await journal.scan((position) => {
    reads.proceeds();
    return { operation: (one) => note(one, position), rumors: () => undefined };
  });
  return [...superseded].sort(([a], [b]) => a - b);
}

async function readRecordAt(journal: Journal, position: number): Promise<Uint8Array> {
  const read = async (length: number): Promise<Uint8Array> => {
    const bytes = await new Promise<Uint8Array | undefined>((resolve) => journal.read(position, length, resolve));
    if (bytes === undefined) throw new Error(`the record at ${position} cannot be read`);
    return bytes;
  };
  const head = await read(HEAD_BYTES);
  return read(new DataView(head.buffer, head.byteOffset).getUint32(0));
}

/** Turns the entries of these keys into zeros of kind 0, which every release skips. */
function blank(record: Uint8Array, keys: ReadonlySet<string>, secret: number): void {
  const { end } = readRecords(record, secret, () => ({
    operation: (operation) => {
      if (operation.type !== 'put' || !keys.has(nameOf(operation.key))) return;
      record[operation.key.byteOffset - record.byteOffset - ENTRY_BYTES] = 0;
      operation.key.fill(0);
      operation.value.fill(0);
    },
    rumors: () => undefined,
  }));
  // Recomputing the checksum of a corrupt record would hide the corruption.
  if (end !== record.length) throw new Error('a record is damaged');
  writeUint32(record, 8, crc32(record.subarray(HEAD_BYTES)));
}
