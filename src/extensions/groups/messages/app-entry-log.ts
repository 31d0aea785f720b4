/**
 * The entries that apps in a group write to its message log (docs/protocol/apps.md). A device numbers its app entries
 * and its chat messages in one sequence. Old chat messages are pruned, but app entries never are. Sans-I/O.
 *
 * A version vector cannot show whether an absent sequence number was a pruned chat message, or an app entry that never
 * arrived. So each chat message and each app entry refers to its author's previous app entry. If that entry is not
 * stored here, it is known to be missing, which the code calls a hole.
 */
import type { PeerId } from '../../../base/ids.ts';
import { BLOCK } from './blocks.ts';
import { lowerBound, withNumber } from './sorted-entry-lists.ts';

/** An app entry is encoded as an edit of a message whose id has this prefix. No real message has such an id. */
export const APP_ENTRY = '~';
/** The most holes, or missing app entries, listed for one author (our choice: more than an honest log has). */
const MAX_HOLES = 1_024;
/** Stands for the holes past {@link MAX_HOLES}. No entry fills it, and the next start counts anew. */
const UNLISTED = 0;
/** The storage overhead of an entry, in bytes. */
const SAVED_BYTES = 12;

interface Logged {
  readonly author: PeerId;
  readonly number: number;
  readonly signed: Uint8Array;
  readonly size?: number;
}

/** A saved block with only app entries, none of which names a file. It is not decoded until `open` is called. */
export interface ClosedBlock<E> {
  /** The sequence number, in its author's log, of the first entry in this storage block. */
  readonly number: number;
  /** The size of all entries of the block, in bytes. */
  readonly size: number;
  open(): E[];
}

export function isOfApp({ changes }: { readonly changes?: { readonly id: string } | undefined }): boolean {
  return changes?.id.startsWith(APP_ENTRY) === true;
}

export class AppEntryLog<E extends Logged> {
  /** The entries outside closed blocks, by author, sorted by number. Each author's last entry is among them. */
  readonly lines: Map<PeerId, E[]> = new Map<PeerId, E[]>();
  /** Each author's storage blocks of app entries that have not been decoded yet, sorted by sequence number. */
  readonly #closed = new Map<PeerId, ClosedBlock<E>[]>();
  /** The numbers of the missing entries, by author. No set is empty. */
  readonly holes: Map<PeerId, Set<number>> = new Map<PeerId, Set<number>>();
  /** The size of all entries on disk, in bytes. */
  bytes = 0;

  get entries(): readonly E[] {
    return [...this.lines.keys()].flatMap((author) => this.by(author));
  }

  /** An author's app entries with a sequence number above `after`. */
  by(author: PeerId, after: number = 0): readonly E[] {
    const line = this.#open(author, after + 1, Infinity);
    return line.slice(lowerBound(line, after + 1));
  }

  /** An author's first app entry with a sequence number above `after`. Opens one block at most. */
  next(author: PeerId, after: number): E | undefined {
    const line = this.#open(author, after + 1);
    const blocks = this.#closed.get(author) ?? [];
    const [entry, block] = [line[lowerBound(line, after + 1)], blocks[lowerBound(blocks, after + 1)]];
    return block !== undefined && block.number < (entry?.number ?? Infinity) ? this.get(author, block.number) : entry;
  }

  /** An author's last app entry with a sequence number below `before`. */
  previous(author: PeerId, before: number): E | undefined {
    const blocks = this.#closed.get(author) ?? [];
    const line = this.#open(author, blocks[lowerBound(blocks, before) - 1]?.number ?? 0);
    return line[lowerBound(line, before) - 1];
  }

  /** Replaces an entry by another form of the same size, unless it was dropped. */
  replace(entry: E, formOf: (size: number) => E): void {
    const line = this.lines.get(entry.author) ?? [];
    const at = lowerBound(line, entry.number);
    if (line[at] === entry) line[at] = formOf(bytesOf(entry));
  }

  get(author: PeerId, number: number): E | undefined {
    return withNumber(this.#open(author, number), number);
  }

  /** How many stored app entries of the author have a lower sequence number than this one. */
  countBefore(author: PeerId, number: number): number {
    return lowerBound(this.#open(author, number), number) + lowerBound(this.#closed.get(author) ?? [], number) * BLOCK;
  }

  add(entry: E): void {
    const line = this.lines.get(entry.author);
    if (line === undefined) this.lines.set(entry.author, [entry]);
    else line.splice(lowerBound(line, entry.number), 0, entry);
    this.bytes += bytesOf(entry);
  }

  /** Adds the saved entries and closed blocks of one author. Both lists must be sorted by number. */
  restore(author: PeerId, entries: E[], blocks: ClosedBlock<E>[]): void {
    if (entries.length + blocks.length === 0) return;
    for (const entry of entries) this.bytes += bytesOf(entry);
    for (const { size } of blocks) this.bytes += size;
    this.lines.set(author, entries);
    this.#closed.set(author, blocks);
    this.#open(author, blocks.at(-1)?.number ?? 0);
  }

  lack(author: PeerId, number: number): void {
    const holes = this.holes.get(author) ?? new Set<number>();
    this.holes.set(author, holes.add(holes.size < MAX_HOLES || holes.has(number) ? number : UNLISTED));
  }

  fill(author: PeerId, number: number): void {
    const holes = this.holes.get(author);
    if (holes?.delete(number) === true && holes.size === 0) this.holes.delete(author);
  }

  /** Drops the author's entries after this number, which no longer count. @returns the dropped entries */
  dropAfter(author: PeerId, last: number): readonly E[] {
    for (const hole of this.holes.get(author) ?? []) if (hole > last) this.fill(author, hole);
    const line = this.#open(author, last + 1, Infinity);
    const gone = line.splice(lowerBound(line, last + 1));
    for (const entry of gone) this.bytes -= bytesOf(entry);
    this.#open(author, this.#closed.get(author)?.at(-1)?.number ?? 0);
    if (line.length === 0) this.lines.delete(author);
    return gone;
  }

  /** Decodes the closed blocks that hold numbers of this range. @returns the author's decoded entries */
  #open(author: PeerId, from: number, to: number = from): E[] {
    const line = this.lines.get(author) ?? [];
    const blocks = this.#closed.get(author) ?? [];
    const first = lowerBound(blocks, from - BLOCK + 1);
    while (first < blocks.length && blocks[first]!.number <= to) {
      const block = blocks.splice(first, 1)[0]!;
      line.splice(lowerBound(line, block.number), 0, ...block.open());
    }
    return line;
  }
}

function bytesOf(entry: Logged): number {
  return entry.size ?? entry.signed.length + SAVED_BYTES;
}
