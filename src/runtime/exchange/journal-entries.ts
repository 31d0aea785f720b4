/**
 * Encodes and decodes a topic's entries in the journal (the write-ahead log). The entries of one turn are encoded into
 * one buffer, called a part. A rumor's entry has the same layout as on the wire, and stays in RAM inside that buffer.
 * So one copy of a rumor serves the journal, the topic's log of rumors, and every frame that forwards it.
 *
 * There are four main types of entry. A Rumor entry holds a new rumor. An Offer entry raises the remaining hops of a
 * known rumor. A Cursor entry saves a pal's position in the topic's log. A Number entry states the sequence number of
 * the next rumor in that log. Their fields, by byte offset:
 *
 *     0  u8   the type of entry
 *     1  u8   Rumor and Offer: the hops that the rumor has left at this node, and the flag
 *             {@link STAYS} if it is never forwarded
 *     2  u16  Rumor: the sender's column in the rumor table, plus 1; Cursor: the pal's column there;
 *             Number: 1 if the rumors that follow may be sent to every peer (`tell: 'anybody'`)
 *     4  u32  the length in bytes of the variable data at the end of the entry
 *     8  Rumor and Offer: 16 bytes of the rumor's id, then its body
 *        Cursor: the position as an f64, then the pal's peer id
 *        Number: the sequence number as an f64, then the rumor's arrival time
 *
 * A checkpoint, a snapshot of the rumor table (checkpoint.ts), is saved as the body of an Offer entry for the id 0,
 * with the flag {@link IS_CHECKPOINT} in place of the hops. No rumor has that id, so a release that does not know
 * checkpoints skips the entry. A checkpoint is always the first entry of its part. Sans-I/O.
 */
import { HALF_ID_BYTES } from '../../base/ids.ts';
import { giveBack, lend, share } from '../../base/util/buffer-pool.ts';
import { HEAD_BYTES, HOPS_AT, ID_AT, LENGTH_AT, OFFER, RUMOR, SOURCE_AT } from './rumor-frame-format.ts';

/**
 * Kind of journal entry: it gives the position of the next rumor in the topic's numbered log, and the time, in seconds,
 * at which that rumor and the following ones arrived. A rumor that has no such entry before it takes the position after
 * that of the previous rumor.
 */
const NUMBER = 6;
/**
 * Kind of journal entry: a pal's cursor in the topic's log, followed by the pal's peer id. A cursor of -1 means that
 * rumors are no longer retained for the pal.
 */
const CURSOR = 7;
/**
 * Kind of journal entry: a rumor that was cancelled before it reached the disk, because the event that published it
 * failed. Recovery skips it.
 */
const VOID = 8;

/** Flag in the byte of a Rumor entry that holds its remaining hops: the rumor is never forwarded. */
export const STAYS = 0x80;
const REACH = 0x0f;
const IS_CHECKPOINT = 0x40;
/**
 * Lets recovery find the checkpoints (snapshots of the rumor table) in the journal. If the entries that a topic wrote
 * in one turn begin with a checkpoint, their first two bytes have this value, read as a little-endian number.
 */
export const CHECKPOINT_HEAD: number = OFFER | (IS_CHECKPOINT << 8);
/**
 * The size in bytes of an 8-byte header plus one f64. Two kinds of journal entry begin that way. In one, the f64 is the
 * position of the next rumor in the topic's log, and the rumor's arrival time follows. In the other, it is a pal's
 * cursor in that log, and the pal's peer id follows.
 */
export const ENTRY_BYTES = 16;
const NUMBER_AT = 8;
const SECOND_BYTES = 4;

/** Write buffers start small for quiet topics, and double up to a size that holds a thousand small rumors. */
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
  /**
   * Completed byte ranges of encoded journal entries, to which nothing more is appended. They wait here until
   * {@link take} hands them out to be written to disk.
   */
  #full: Part[] = [];
  /**
   * The total bytes of the journal entries encoded so far, except those between the offsets `#start` and `#end` of the
   * buffer that is being filled.
   */
  #before = 0;

  /**
   * The total bytes of the journal entries that {@link take} has returned for writing to disk since this object was
   * created. It is also the byte position of the first entry that the next call of `take` will return.
   */
  taken = 0;

  /**
   * The total size, in bytes, of all journal entries that this instance has encoded since it was created. That is also
   * the position at which the next entry will begin.
   */
  get position(): number {
    return this.#before + this.#end - this.#start;
  }

  get isEmpty(): boolean {
    return this.#full.length === 0 && this.#end === this.#start;
  }

  /**
   * Removes and returns the buffers of all entries that wait to be written to the journal. Their bytes do not change
   * afterwards, unless {@link withdraw} cancels a rumor. Return each buffer to the pool with `giveBack` once it is on
   * disk.
   */
  take(): readonly Part[] {
    this.#close();
    const parts = this.#full;
    this.#full = [];
    this.taken = this.#before;
    return parts;
  }

  /**
   * Appends the journal entry of a new rumor.
   * @returns the encoded rumor, as a view into a buffer from the buffer pool. Once the rumor is no longer cached in
   *   RAM, the caller must release that buffer by passing it to the pool's function `giveBack`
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

  /**
   * Appends a checkpoint of the rumor table. It must be the first entry of a write to the journal, so call this only
   * while no other entries wait ({@link isEmpty}).
   */
  checkpoint(body: Uint8Array): void {
    const at = this.#head(OFFER, IS_CHECKPOINT, 0, body.length, new Uint8Array(HALF_ID_BYTES), 0, body.length);
    this.#bytes.set(body, at + HEAD_BYTES);
  }

  /**
   * Appends an entry that states the next rumor's number in the topic's log, its arrival time in seconds, and whether
   * the topic is open to every subscriber.
   */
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

  /**
   * Reserves `bytes` bytes for a journal entry in the buffer `#bytes`. If the entry does not fit, that buffer is first
   * replaced by a new one.
   * @returns the entry's offset in `#bytes`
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

  /**
   * Returns a view of the current buffer, from offset `from` to the end of its entries. Increments the buffer's
   * reference count, so that the pool does not reuse it while the view is in use.
   */
  #use(from: number): Part {
    share(this.#bytes.buffer);
    return this.#bytes.subarray(from, this.#end);
  }
}

/**
 * Cancels the journal entry of a published rumor before the entry reaches the disk, because the agent's event that
 * published the rumor has failed. It overwrites the entry's type byte with `VOID`, so that the entry is skipped when
 * the journal is replayed at startup.
 * @param record the entry's bytes, as {@link JournalEntries.rumor} returned them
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
 * The visitor of {@link readEntries}, called once for each item that a topic has written to the journal, such as a
 * rumor or a pal's cursor.
 */
export interface EntryReader {
  /**
   * Receives the journal entry of a new rumor.
   * @param at the offset of `record` in the buffer that is being decoded
   * @param reach the hops that the rumor has left at this node
   * @param source the rumor's sender: its column in the rumor table plus 1, or 0 for this node
   * @param stays whether the rumor is never forwarded
   */
  rumor(record: Uint8Array, at: number, reach: number, source: number, stays: boolean): void;
  /**
   * Reports a rumor that was cancelled before it reached the disk, because the event that published it failed. Its
   * number in the topic's log stays unused.
   */
  skipped(): void;
  /**
   * Receives a Number entry, which states the next rumor's number in the topic's log, its arrival time in seconds, and
   * whether any peer was allowed to receive the topic's rumors then (`tell: 'anybody'`).
   */
  number(number: number, second: number, isPublic: boolean): void;
  /** Reports that the remaining hops of a rumor from an earlier journal entry were raised to `reach`. */
  extended(record: Uint8Array, reach: number): void;
  cursor(peer: string, column: number, number: number): void;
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
