/**
 * Encodes and decodes an app's entries in the journal (the write-ahead log). The entries of one turn are encoded into
 * one buffer, called a part. A rumor's entry has the same layout as on the wire, and stays in RAM inside that buffer.
 * So one copy of a rumor serves the journal, the log of rumors, and every frame that forwards it.
 *
 * There are four main types of entry. A Rumor entry holds a new rumor. An Offer entry raises the remaining hops of a
 * known rumor, or retracts it with 0 hops. A Cursor entry saves a pal's position in the log. A Number entry
 * states the sequence number of the next rumor in that log. Their fields, by byte offset:
 *
 *     0  u8   the type of entry
 *     1  u8   Rumor and Offer: the hops that the rumor has left at this node, and the flag
 *             {@link STAYS} if it is never forwarded
 *     2  u16  Rumor: the sender's column in the rumor table, plus 1; Cursor: the pal's column there;
 *             Number: 1 if the rumors that follow may be sent to every peer (`tell: 'anybody'`)
 *     4  u32  the length in bytes of the variable data at the end of the entry
 *     8  Rumor and Offer: 16 bytes of the rumor's id, then its body
 *        Cursor: the position as an f64, then the pal's peer id
 *        Number: the sequence number as an f64, then the rumor's arrival time: u32 seconds and u16 milliseconds,
 *        and then its age as a u16 (rumor-age.ts), unless that is 0
 *
 * Peers reuse columns. So a Cursor entry without a peer id precedes a pal's first one: its position is minus the number
 * of the last rumor before that pal got the column.
 *
 * A checkpoint, a snapshot of the rumor table (checkpoint.ts), is saved as the body of an Offer entry for the id 0,
 * with the flag {@link IS_CHECKPOINT} in place of the hops. No rumor has that id, so a release that does not know
 * checkpoints skips the entry. A checkpoint is always the first entry of its part.
 *
 * An addressed rumor is saved as one that {@link STAYS}, also in a checkpoint. Another Offer entry for the id 0, with
 * the flag {@link HAS_READERS}, releases such rumors to their readers: beside the flag stand the hops after the first,
 * bytes 2 and 3 count the readers, and the body has their ids, and then the rumors' numbers as f64. A release that
 * skips this entry sends them to nobody. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { HALF_ID_BYTES, ID_BYTES, readHex, writeHex } from '../../base/ids.ts';
import { giveBack, lend, share } from '../../base/util/buffer-pool.ts';
import { HEAD_BYTES, HOPS_AT, ID_AT, LENGTH_AT, OFFER, RUMOR, SOURCE_AT } from './rumor-frame-format.ts';

/**
 * Entry kind: the number of the next Rumor, and the second and the age at which it and its successors arrived. Without
 * this entry, a Rumor has the number after that of the previous one.
 */
const NUMBER = 6;
/** Entry kind: a pal's cursor, followed by its id. A cursor of -1 ends the pal's durable subscription. */
const CURSOR = 7;
/** Entry kind: a Rumor that was withdrawn before it was written. */
const VOID = 8;

/** Flag in the byte of a Rumor entry that holds its remaining hops: the rumor is never forwarded. */
export const STAYS = 0x80;
const REACH = 0x0f;
const IS_CHECKPOINT = 0x40;
const HAS_READERS = 0x20;
const NUMBER_BYTES = 8;
const NO_ID = new Uint8Array(HALF_ID_BYTES);
/** The first two bytes of a part that begins with a checkpoint, little-endian. */
export const CHECKPOINT_HEAD: number = OFFER | (IS_CHECKPOINT << 8);
/** The fixed start of a Number or Cursor entry: an 8-byte header and one f64. */
export const ENTRY_BYTES = 16;
const NUMBER_AT = 8;
/** Entries that releases up to 0.9 wrote have only the second, without the milliseconds after it. */
const SECOND_BYTES = 4;
const TIME_BYTES = SECOND_BYTES + 2;
const TIME_AND_AGE_BYTES = TIME_BYTES + 2;

/** Write buffers start small for quiet apps, and double up to a size that holds a thousand small rumors. */
const FIRST_BUFFER_BYTES = 4 * 1024;
const BUFFER_BYTES = 256 * 1024;
const NOTHING = new Uint8Array(0);

/** A view of encoded journal entries: those of one turn, or a single rumor's entry. */
type Part = Uint8Array<ArrayBuffer>;

export class JournalEntries {
  #bytes: Part = NOTHING;
  #view = new DataView(NOTHING.buffer);
  #start = 0;
  #end = 0;
  /** Full buffers that wait to be written. */
  #full: Part[] = [];
  /** The bytes encoded so far, except those between `#start` and `#end` of the current buffer. */
  #before = 0;

  /** The position at which the parts of the next {@link take} begin. */
  taken = 0;

  /** The position at which the next entry begins. */
  get position(): number {
    return this.#before + this.#end - this.#start;
  }

  get isEmpty(): boolean {
    return this.#full.length === 0 && this.#end === this.#start;
  }

  /**
   * Takes all parts that wait to be written. Their bytes do not change afterwards, except by {@link withdraw}. Call
   * `giveBack` on a part's buffer once it is on disk.
   */
  take(): readonly Part[] {
    this.#close();
    const parts = this.#full;
    this.#full = [];
    this.taken = this.#before;
    return parts;
  }

  /**
   * Appends a Rumor entry.
   * @returns a view of the record. Call `giveBack` on its buffer when the record leaves RAM
   */
  rumor(id: Uint8Array, idAt: number, body: Uint8Array, reach: number, source: number): Part {
    const at = this.#head(RUMOR, reach, source, body.length, id, idAt, body.length);
    this.#bytes.set(body, at + HEAD_BYTES);
    return this.#use(at);
  }

  /** Appends an entry that raises the remaining hops of a rumor which is already in the journal. */
  extended(id: Uint8Array, reach: number): void {
    this.#head(OFFER, reach, 0, 0, id, 0, 0);
  }

  /** Appends a checkpoint. It must be the first entry of its part, so call this only while {@link isEmpty}. */
  checkpoint(body: Uint8Array): void {
    assert(this.isEmpty, 'a checkpoint is the first entry of its part');
    const at = this.#head(OFFER, IS_CHECKPOINT, 0, body.length, NO_ID, 0, body.length);
    this.#bytes.set(body, at + HEAD_BYTES);
  }

  /** Appends the readers of the rumors with these numbers. */
  readers(readers: ReadonlySet<string>, reach: number, numbers: readonly number[]): void {
    const length = readersEntryBytes(readers.size, numbers.length) - HEAD_BYTES;
    let at = this.#head(OFFER, HAS_READERS | (reach - 1), readers.size, length, NO_ID, 0, length) + HEAD_BYTES;
    for (const reader of readers) {
      writeHex(reader, this.#bytes, at, ID_BYTES);
      at += ID_BYTES;
    }
    for (const [index, number] of numbers.entries()) this.#view.setFloat64(at + index * NUMBER_BYTES, number, true);
  }

  /** Appends a Number entry, which gives the next rumor this number. */
  number(number: number, second: number, isPublic: boolean, millis: number, age = 0): void {
    const at = this.#entry(NUMBER, Number(isPublic), number, age === 0 ? TIME_BYTES : TIME_AND_AGE_BYTES);
    if (age !== 0) this.#view.setUint16(at + ENTRY_BYTES + TIME_BYTES, age, true);
    this.#view.setUint32(at + ENTRY_BYTES, second, true);
    this.#view.setUint16(at + ENTRY_BYTES + SECOND_BYTES, millis, true);
  }

  cursor(peer: string, column: number, number: number): void {
    const at = this.#entry(CURSOR, column, number, peer.length);
    for (let i = 0; i < peer.length; i += 1) this.#bytes[at + ENTRY_BYTES + i] = peer.charCodeAt(i);
  }

  /** Appends that the column has gone to a new peer after the rumor with this number, unless that is 0. */
  reassigned(column: number, number: number): void {
    if (number > 0) this.cursor('', column, -number);
  }

  /** Appends that the column's rumors up to `last`, which is at least 1, came from a peer without a backlog. */
  sender(peer: string, column: number, last: number): void {
    this.cursor(peer, column, -1 - last);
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

  /**
   * Reserves room for an entry.
   * @returns its offset in the current buffer
   */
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

  /** Returns a view from `from` to the end of the written bytes, and takes a reference on the pooled buffer. */
  #use(from: number): Part {
    share(this.#bytes.buffer);
    return this.#bytes.subarray(from, this.#end);
  }
}

export function readersEntryBytes(readerCount: number, rumorCount: number): number {
  return HEAD_BYTES + readerCount * ID_BYTES + rumorCount * NUMBER_BYTES;
}

/**
 * Cancels a Rumor entry that is not on disk yet, by changing its kind to `VOID`, which recovery skips.
 * @param record as {@link JournalEntries.rumor} returned it
 */
export function withdraw(record: Uint8Array): void {
  record[0] = VOID;
}

/**
 * Extracts the encoded checkpoint of the rumor table from one turn's journal entries.
 * @param part the entries, of which the first must be a checkpoint (see {@link CHECKPOINT_HEAD})
 */
export function checkpointIn(part: Uint8Array): Uint8Array {
  const length = new DataView(part.buffer, part.byteOffset, part.length).getUint32(LENGTH_AT, true);
  return part.subarray(HEAD_BYTES, HEAD_BYTES + length);
}

/**
 * The visitor of {@link readEntries}, called once for each item that an app has written to the journal, such as a
 * rumor or a pal's cursor.
 */
export interface EntryReader {
  /**
   * @param at the offset of `record` in the part
   * @param source the sender's column plus 1, or 0 for this node
   * @param isRefused whether the rumor is never forwarded
   */
  rumor(record: Uint8Array, at: number, reach: number, source: number, isRefused: boolean): void;
  /** A rumor was withdrawn; its number stays empty. */
  skipped(): void;
  /** A Number entry: the next rumor's number, arrival time and age, and whether `tell` was `anybody` then. */
  number(number: number, second: number, isPublic: boolean, millis: number | undefined, age: number): void;
  /** Reports that the remaining hops of a rumor from an earlier journal entry were raised to `reach`. */
  extended(record: Uint8Array, reach: number): void;
  /** The rumors with these numbers, which earlier entries have, are for these people. */
  readers(readers: readonly string[], numbers: readonly number[], reach: number): void;
  /** A number below -1 comes from {@link JournalEntries.sender}. */
  cursor(peer: string, column: number, number: number): void;
  /** The rumors up to this number are not from the peer who has the column now. */
  reassigned(column: number, number: number): void;
}

/** Decodes a buffer of journal entries that {@link JournalEntries} made, and calls `reader` for each entry. */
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
    else if (kind === OFFER && (hops & ~REACH) === HAS_READERS)
      reader.readers(...readersIn(part.subarray(at, next)), (hops & REACH) + 1);
    else if (kind === OFFER) reader.extended(part.subarray(at, next), hops & REACH);
    else if (kind === NUMBER)
      reader.number(
        view.getFloat64(at + NUMBER_AT, true),
        view.getUint32(at + ENTRY_BYTES, true),
        view.getUint16(at + SOURCE_AT, true) === 1,
        length < TIME_BYTES ? undefined : view.getUint16(at + ENTRY_BYTES + SECOND_BYTES, true),
        length < TIME_AND_AGE_BYTES ? 0 : view.getUint16(at + ENTRY_BYTES + TIME_BYTES, true),
      );
    else if (length === 0)
      reader.reassigned(view.getUint16(at + SOURCE_AT, true), -view.getFloat64(at + NUMBER_AT, true));
    else
      reader.cursor(
        String.fromCharCode(...part.subarray(at + ENTRY_BYTES, next)),
        view.getUint16(at + SOURCE_AT, true),
        view.getFloat64(at + NUMBER_AT, true),
      );
  }
}

function readersIn(entry: Uint8Array): [readers: string[], numbers: number[]] {
  const view = new DataView(entry.buffer, entry.byteOffset, entry.length);
  const count = view.getUint16(SOURCE_AT, true);
  const readers = Array.from({ length: count }, (_, index) => readHex(entry, HEAD_BYTES + index * ID_BYTES));
  const numbers: number[] = [];
  for (let at = readersEntryBytes(count, 0); at < entry.length; at += NUMBER_BYTES)
    numbers.push(view.getFloat64(at, true));
  return [readers, numbers];
}
