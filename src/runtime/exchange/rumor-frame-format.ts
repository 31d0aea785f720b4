/**
 * The wire format of rumors (docs/protocol/topics.md): a frame is a sequence of records. The journal stores rumors in
 * the same layout.
 *
 *     0  u8   kind: 1 Rumor, 2 Offer, 3 Lost, 4 Want, 5 Ack
 *     1  u8   hops: how much further the receiver may forward the rumor
 *     2  u16  flags: bit 0 is `LAST_HOP`, and the others are the rumor's age (rumor-age.ts)
 *     4  u32  length: the bytes of the body. An Ack or a Lost has its count here instead, and ends after it
 *     8  16 B the first half of the rumor's id
 *    24  body: a byte with the length of the mark, the mark, the payload. Only a Rumor has one
 *
 * A record of a kind above 5 is an extension, which a reader may skip. It has only the first 8 bytes of this layout,
 * followed by `length` bytes of its own.
 *
 * Numbers are little-endian. Every Rumor and Offer takes the next sequence number of its subscription. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { HALF_ID_BYTES } from '../../base/ids.ts';

/** Record kind: a rumor. Without a body, it says that the sender no longer has the rumor. */
export const RUMOR = 1;
/** Record kind: the sender has this rumor. If the receiver has it too, its reach may grow. */
export const OFFER = 2;
/** Record kind: the count of rumors that the receiver missed and the sender no longer has. */
export const LOST = 3;
/** Record kind: requests a rumor that was offered. */
export const WANT = 4;
/** Record kind: a cumulative count of the Rumors and Offers whose rumors are on the subscriber's disk. */
export const ACK = 5;
/** Record kind, between a user's devices: the Rumors and Offers from here on are for these names (reader-names.ts). */
export const READERS = 8;
/** Record kind: ends a {@link READERS}. */
export const ANY_READERS = 9;
/** Record kind: the next records follow the sender's outbox up to the envelope with this serial, in 8 bytes. */
export const INHERITED = 10;
/** An Ack leaves as soon as it covers this many records. Otherwise it piggybacks, or leaves after `ACK_DELAY_MS`. */
export const ACK_AT = 256;
export const ACK_DELAY_MS = 1_000;

/**
 * A flag of a Rumor or an Offer, which the writer takes as part of its `hops`: not even a linked device of the
 * sender gives a hop back.
 */
export const LAST_HOP = 0x100;

/** The age of a Rumor or an Offer, which the writer takes as part of its `hops`. */
export function ageFlags(age: number): number {
  return age << 9;
}

export const HOPS_AT = 1;
export const SOURCE_AT = 2;
export const LENGTH_AT = 4;
export const ID_AT = 8;
export const HEAD_BYTES = 24;
const COUNT_BYTES = 8;
/** No rumor has this id. */
export const NO_ID: Uint8Array = new Uint8Array(HALF_ID_BYTES);

/**
 * The bound on a frame, unless one record is larger. Above 32 KiB the transport fragments, which costs the receiver.
 */
const FRAME_BYTES = 32_000;
const NOTHING = new Uint8Array(0);

/** A zero-copy cursor over the records of a frame. It can be reused once a frame has been read to its end. */
export class RumorFrameReader {
  bytes: Uint8Array = NOTHING;
  view: DataView = new DataView(NOTHING.buffer);
  kind = 0;
  hops = 0;
  /** The size of the current record's body in bytes, or the count of an Ack or a Lost. */
  length = 0;
  /** The offset of the current record in the frame. */
  at = 0;
  /** The offset just past the current record. */
  end = 0;

  open(frame: Uint8Array): void {
    this.bytes = frame;
    this.view = new DataView(frame.buffer, frame.byteOffset, frame.length);
    this.end = 0;
  }

  /**
   * Advances to the next record whose kind is at most `lastKind`.
   * @returns `false` at the end of the frame
   * @throws RangeError for a malformed frame
   */
  next(lastKind: number = ACK): boolean {
    do if (!this.#next()) return false;
    while (this.kind > lastKind);
    return true;
  }

  #next(): boolean {
    const { view, end: at } = this;
    if (at === this.bytes.length) return false;
    if (at + COUNT_BYTES > this.bytes.length) throw new RangeError('malformed frame');
    const kind = view.getUint8(at);
    this.at = at;
    this.kind = kind;
    this.hops = view.getUint8(at + HOPS_AT);
    this.length = view.getUint32(at + LENGTH_AT, true);
    this.end = at + bytesOf(kind, this.length);
    if (this.end > this.bytes.length || kind < RUMOR) throw new RangeError('malformed frame');
    return true;
  }

  get isLastHop(): boolean {
    return (this.view.getUint16(this.at + HOPS_AT, true) & LAST_HOP) !== 0;
  }

  get age(): number {
    return this.view.getUint16(this.at + SOURCE_AT, true) >> 1;
  }

  get idAt(): number {
    return this.at + ID_AT;
  }

  get bodyAt(): number {
    return this.at + HEAD_BYTES;
  }

  /** The body of a record of a kind above {@link ACK}, as a view. */
  get other(): Uint8Array {
    return this.bytes.subarray(this.at + COUNT_BYTES, this.end);
  }

  /** A copy of the rumor id in the frame record that this reader last advanced to. */
  get id(): Uint8Array {
    return this.bytes.slice(this.idAt, this.idAt + HALF_ID_BYTES);
  }
}

function bytesOf(kind: number, length: number): number {
  if (kind > ACK) return COUNT_BYTES + length;
  return kind === ACK || kind === LOST ? COUNT_BYTES : HEAD_BYTES + (kind === RUMOR ? length : 0);
}

/** Builds frames in one reused buffer, so each frame must be sent before the next begins. */
export class RumorFrameWriter {
  #bytes = new Uint8Array(FRAME_BYTES);
  #view = new DataView(this.#bytes.buffer);
  #end = 0;

  get isEmpty(): boolean {
    return this.#end === 0;
  }

  /** Whether a record of this size fits the frame. An empty frame takes a record of any size. */
  hasRoom(bytes: number): boolean {
    return this.isEmpty || this.#end + bytes <= FRAME_BYTES;
  }

  /**
   * Appends a Rumor.
   * @param record as the journal stores it; the first four bytes are replaced
   */
  rumor(record: Uint8Array, hops: number): void {
    if (this.#end + record.length > this.#bytes.length) this.#grow(record.length);
    const at = this.#end;
    this.#bytes.set(record, at);
    this.#view.setUint32(at, RUMOR | (hops << 8), true);
    this.#end = at + record.length;
  }

  /** Appends a record without a body: an Offer, a Want, or a Rumor that is gone. */
  head(kind: number, hops: number, length: number, id: Uint8Array, idAt = 0): void {
    const at = this.#end;
    this.#view.setUint32(at, kind | (hops << 8), true);
    this.#view.setUint32(at + LENGTH_AT, length, true);
    for (let i = 0; i < HALF_ID_BYTES; i += 1) this.#bytes[at + ID_AT + i] = id[idAt + i]!;
    this.#end = at + HEAD_BYTES;
  }

  /** Appends an Ack, or a Lost, which tells a subscriber how many rumors it missed for good. */
  count(kind: number, count: number): void {
    this.#view.setUint32(this.#end, kind, true);
    this.#view.setUint32(this.#end + LENGTH_AT, count, true);
    this.#end += COUNT_BYTES;
  }

  /** Appends a record of a kind above {@link ACK}. Its body must fit the frame. */
  other(kind: number, body: Uint8Array): void {
    assert(this.#end + COUNT_BYTES + body.length <= this.#bytes.length, 'a record fits its frame');
    this.count(kind, body.length);
    this.#bytes.set(body, this.#end);
    this.#end += body.length;
  }

  /** Returns the finished frame as a view, which the next record overwrites. */
  take(): Uint8Array {
    const frame = this.#bytes.subarray(0, this.#end);
    this.#end = 0;
    return frame;
  }

  #grow(bytes: number): void {
    const grown = new Uint8Array(this.#end + bytes);
    grown.set(this.#bytes.subarray(0, this.#end));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}

/**
 * Encodes a Rumor record for a frame or the journal.
 * @param id at least the first 16 bytes of the rumor id
 */
export function recordOf(id: Uint8Array, body: Uint8Array): Uint8Array {
  const record = new Uint8Array(HEAD_BYTES + body.length);
  new DataView(record.buffer).setUint32(LENGTH_AT, body.length, true);
  record[0] = RUMOR;
  record.set(id.subarray(0, HALF_ID_BYTES), ID_AT);
  record.set(body, HEAD_BYTES);
  return record;
}

/** Encodes a {@link READERS} record, or without names an {@link ANY_READERS}. */
export function readersRecordOf(names: Uint8Array | undefined): Uint8Array {
  const record = new Uint8Array(COUNT_BYTES + (names?.length ?? 0));
  record[0] = names === undefined ? ANY_READERS : READERS;
  new DataView(record.buffer).setUint32(LENGTH_AT, record.length - COUNT_BYTES, true);
  record.set(names ?? NOTHING, COUNT_BYTES);
  return record;
}

/** Turns the 16 id bytes at `idAt` into a string, for use as a Map key. */
export function keyOf(bytes: Uint8Array, idAt: number): string {
  let key = '';
  for (let i = idAt; i < idAt + HALF_ID_BYTES; i += 1) key += String.fromCharCode(bytes[i]!);
  return key;
}
