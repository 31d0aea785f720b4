/**
 * A topic's entries in the journal: one part for each turn. Pure. Rumors have the same layout as on the wire, and stay
 * in RAM in the part's buffer. So one copy of a rumor serves the journal, the log and every frame.
 *
 *     0  u8   kind
 *     1  u8   Rumor and Offer: its reach, and {@link STAYS}
 *     2  u16  Rumor: the column of the peer that brought it, plus 1; Cursor: the peer's column;
 *             Number: 1 if anybody could hear the rumors behind it
 *     4  u32  bytes of the rest
 *     8  Rumor and Offer: 16 bytes of id, then the body. All others: a number, f64, then the rest
 *
 * A Rumor entry is a new rumor. An Offer entry gives a known one a longer reach.
 *
 * A checkpoint (checkpoint.ts) is the body of an Offer for the id 0, with {@link IS_CHECKPOINT} in place of a reach. No
 * rumor has that id, so every release skips the entry. It is always the first of its part.
 */
import { HALF_ID_BYTES } from '../../base/ids.ts';
import { giveBack, lend, share } from '../../base/util/buffer-pool.ts';
import { HEAD_BYTES, HOPS_AT, ID_AT, LENGTH_AT, OFFER, RUMOR, SOURCE_AT } from './wire.ts';

/**
 * The number of the next Rumor, and the second in which it and those behind it came. Without this entry, a Rumor
 * follows the one before.
 */
const NUMBER = 6;
/** A pal has everything up to this number; -1: we owe it nothing any more. The rest is its id. */
const CURSOR = 7;
/** A Rumor that was withdrawn before it was written. */
const VOID = 8;

/** The rumor never leaves this node. */
export const STAYS = 0x80;
const REACH = 0x0f;
const IS_CHECKPOINT = 0x40;
/** The first two bytes of a part that begins with a checkpoint, little-endian. */
export const CHECKPOINT_HEAD: number = OFFER | (IS_CHECKPOINT << 8);
/** Size of a Number and of a Cursor, without the rest. */
export const ENTRY_BYTES = 16;
const NUMBER_AT = 8;
const SECOND_BYTES = 4;

/** A quiet topic begins with a small buffer. The largest holds a thousand small rumors. */
const FIRST_BUFFER_BYTES = 4 * 1024;
const BUFFER_BYTES = 256 * 1024;
const NOTHING = new Uint8Array(0);

/** A part of the journal, or a record in it. */
type Part = Uint8Array<ArrayBuffer>;

export class Entries {
  #bytes: Part = NOTHING;
  #view = new DataView(NOTHING.buffer);
  #start = 0;
  #end = 0;
  /** Full buffers that wait to be written. */
  #full: Part[] = [];
  /** Bytes of all parts so far, but for the open one. Positions are counted from the very first. */
  #before = 0;

  /** Where the next parts from {@link take} begin, counted from the very first. */
  taken = 0;

  /** Where the next entry begins, counted in the same way. */
  get position(): number {
    return this.#before + this.#end - this.#start;
  }

  get isEmpty(): boolean {
    return this.#full.length === 0 && this.#end === this.#start;
  }

  /**
   * Takes everything that waits to be written. The bytes do not change afterwards, except by {@link withdraw}. Once a
   * part is on disk, give its buffer back.
   */
  take(): readonly Part[] {
    this.#close();
    const parts = this.#full;
    this.#full = [];
    this.taken = this.#before;
    return parts;
  }

  /** @returns the rumor's record, in this buffer. Give that back when the record leaves the RAM */
  rumor(id: Uint8Array, idAt: number, body: Uint8Array, reach: number, source: number): Part {
    const at = this.#head(RUMOR, reach, source, body.length, id, idAt, body.length);
    this.#bytes.set(body, at + HEAD_BYTES);
    return this.#use(at);
  }

  /** A known rumor has a longer reach. */
  extended(id: Uint8Array, reach: number): void {
    this.#head(OFFER, reach, 0, 0, id, 0, 0);
  }

  /** Call it only while this {@link isEmpty}. */
  checkpoint(body: Uint8Array): void {
    const at = this.#head(OFFER, IS_CHECKPOINT, 0, body.length, new Uint8Array(HALF_ID_BYTES), 0, body.length);
    this.#bytes.set(body, at + HEAD_BYTES);
  }

  /** The next rumor has this number. */
  number(number: number, second: number, isPublic: boolean): void {
    const at = this.#entry(NUMBER, Number(isPublic), number, SECOND_BYTES);
    this.#view.setUint32(at + ENTRY_BYTES, second, true);
  }

  cursor(peer: string, column: number, number: number): void {
    const at = this.#entry(CURSOR, column, number, peer.length);
    for (let i = 0; i < peer.length; i += 1) this.#bytes[at + ENTRY_BYTES + i] = peer.charCodeAt(i);
  }

  #head(
    kind: number,
    hops: number,
    source: number,
    length: number,
    id: Uint8Array,
    idAt: number,
    more: number,
  ): number {
    const at = this.#claim(HEAD_BYTES + more);
    this.#view.setUint8(at, kind);
    this.#view.setUint8(at + HOPS_AT, hops);
    this.#view.setUint16(at + SOURCE_AT, source, true);
    this.#view.setUint32(at + LENGTH_AT, length, true);
    for (let i = 0; i < HALF_ID_BYTES; i += 1) this.#bytes[at + ID_AT + i] = id[idAt + i]!;
    return at;
  }

  #entry(kind: number, column: number, number: number, more: number): number {
    const at = this.#claim(ENTRY_BYTES + more);
    this.#view.setUint32(at, kind | (column << 16), true);
    this.#view.setUint32(at + LENGTH_AT, more, true);
    this.#view.setFloat64(at + NUMBER_AT, number, true);
    return at;
  }

  /** Makes room for an entry. @returns where it begins */
  #claim(bytes: number): number {
    if (this.#end + bytes > this.#bytes.length) {
      this.#close();
      const usual = Math.min(Math.max(2 * this.#bytes.length, FIRST_BUFFER_BYTES), BUFFER_BYTES);
      giveBack(this.#bytes.buffer);
      this.#bytes = new Uint8Array(lend(Math.max(usual, bytes)));
      this.#view = new DataView(this.#bytes.buffer);
      this.#start = this.#end = 0;
    }
    const at = this.#end;
    this.#end += bytes;
    return at;
  }

  #close(): void {
    if (this.#end === this.#start) return;
    this.#full.push(this.#use(this.#start));
    this.#before += this.#end - this.#start;
    this.#start = this.#end;
  }

  /** @returns everything from there on, for one more user of the buffer */
  #use(from: number): Part {
    share(this.#bytes.buffer);
    return this.#bytes.subarray(from, this.#end);
  }
}

/** Turns a rumor that is not on disk yet into nothing. @param record as {@link Entries.rumor} gave it */
export function withdraw(record: Uint8Array): void {
  record[0] = VOID;
}

/** @param part begins with {@link CHECKPOINT_HEAD} */
export function checkpointIn(part: Uint8Array): Uint8Array {
  const length = new DataView(part.buffer, part.byteOffset, part.length).getUint32(LENGTH_AT, true);
  return part.subarray(HEAD_BYTES, HEAD_BYTES + length);
}

/** Called by {@link readEntries}, once for each entry. */
export interface EntryReader {
  /** @param at where the record begins in the part */
  rumor(record: Uint8Array, at: number, reach: number, source: number, stays: boolean): void;
  /** A rumor was withdrawn; its number stays empty. */
  skipped(): void;
  /** The next rumor's number. */
  number(number: number, second: number, isPublic: boolean): void;
  /** A known rumor has a longer reach. */
  extended(record: Uint8Array, reach: number): void;
  cursor(peer: string, column: number, number: number): void;
}

/** Reads a part that {@link Entries} made. */
export function readEntries(part: Uint8Array, reader: EntryReader): void {
  const view = new DataView(part.buffer, part.byteOffset, part.length);
  for (let at = 0, next = 0; at < part.length; at = next) {
    const kind = view.getUint8(at);
    const length = view.getUint32(at + LENGTH_AT, true);
    const isRumor = kind === RUMOR || kind === OFFER || kind === VOID;
    next = at + length + (isRumor ? HEAD_BYTES : ENTRY_BYTES);
    const hops = view.getUint8(at + HOPS_AT);
    if (kind === RUMOR)
      reader.rumor(
        part.subarray(at, next),
        at,
        hops & REACH,
        view.getUint16(at + SOURCE_AT, true),
        (hops & STAYS) !== 0,
      );
    else if (kind === VOID) reader.skipped();
    else if (kind === OFFER) reader.extended(part.subarray(at, next), hops & REACH);
    else if (kind === NUMBER)
      reader.number(
        view.getFloat64(at + NUMBER_AT, true),
        view.getUint32(at + ENTRY_BYTES, true),
        view.getUint16(at + SOURCE_AT, true) === 1,
      );
    else
      reader.cursor(
        String.fromCharCode(...part.subarray(at + ENTRY_BYTES, next)),
        view.getUint16(at + SOURCE_AT, true),
        view.getFloat64(at + NUMBER_AT, true),
      );
  }
}
