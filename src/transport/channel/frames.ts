/**
 * Framing of the secure channel (docs/protocol/links.md#frames). A frame is the plaintext of one Noise message, and is
 * a sequence of records:
 *
 *   record = varint(length << 2 | kind) ‖ `length` bytes     kind 0: a message, or the last chunk of one
 *                                                            kind 1: a chunk, with more to follow
 *                                                            kind 2: a control
 *   control = 0 (ping) | 1 (pong) | 2 ‖ reason (goaway) | 3 ‖ number, 6 bytes (resume)
 *             | 4 ‖ length, 4 bytes ‖ label (bulk transfer) | 5 (twin)
 *
 * We skip records of kind 3 and other controls, and whatever follows a ping, a pong or a number: future versions may
 * send them.
 *
 * The varint is LEB128, in its shortest form. A message of up to 32 KiB is always one record, so the reader does not
 * have to copy it. The chunks of a message follow each other, with only controls between them. This file does no I/O
 * and no encryption.
 */
import { giveBack, MAX_UNPOOLED_BYTES, lend } from '../../base/util/buffer-pool.ts';
import { MAX_MESSAGE_BYTES as MAX_SEALED_BYTES } from '../transport.ts';
import { NONE, TAG_BYTES } from './noise-state.ts';

/** Longest frame: 65,519 bytes, a Noise message without its tag. */
export const MAX_FRAME_BYTES: number = MAX_SEALED_BYTES - TAG_BYTES;

/** Messages longer than this are cut into chunks. Messages of 16 KiB stay whole, which halves their cost. */
export const CHUNK_BYTES: number = 32 * 1024;

/** Longest message: the largest payload, 1 MiB, with 4 KiB for headers. */
export const MAX_CHANNEL_MESSAGE_BYTES: number = 1024 * 1024 + 4 * 1024;

/** Longest reason of a goaway, in characters. */
export const MAX_REASON_LENGTH = 64;

/**
 * After `goaway` the sender only reads. `resume` migrates a link: the next message here has that sequence number. After
 * `bulk`, the next `length` bytes are raw data, not frames. `twin` says that another process has the receiver's
 * identity.
 */
export type Control =
  | { readonly type: 'ping' }
  | { readonly type: 'pong' }
  | { readonly type: 'twin' }
  | { readonly type: 'goaway'; readonly reason: string }
  | { readonly type: 'resume'; readonly number: number }
  | { readonly type: 'bulk'; readonly length: number; readonly label: Uint8Array };

/** A message or a control record, as parsed from a received frame. */
export type Inbound = Uint8Array | Control;

/** Why a frame was refused. */
export type FrameFault = 'bad-length' | 'bad-control' | 'empty-chunk' | 'message-too-long';

/** The contents of a frame, in order, or why we reject it whole. */
export type FrameRead =
  { readonly ok: true; readonly inbound: readonly Inbound[] } | { readonly ok: false; readonly reason: FrameFault };

const MESSAGE = 0;
const CHUNK = 1;
const CONTROL = 2;
const KIND_BITS = 2;
const KIND_MASK = 3;

const PING = 0;
const PONG = 1;
const GOAWAY = 2;
const RESUME = 3;
const BULK = 4;
const TWIN = 5;
const NUMBER_BYTES = 6;
const LENGTH_BYTES = 4;

/** Longest record header: a varint of three bytes holds the kind and any length that fits a frame. */
const MAX_HEADER_BYTES = 3;

/** A frame with less room than this counts as full, because a chunk of a few bytes costs more than it carries. */
const MIN_CHUNK_BYTES = 1024;

/** Packs messages into as few frames as possible, without cutting messages of up to 32 KiB. */
export class ChannelFrameWriter {
  readonly #emit: (frame: Uint8Array) => void;
  readonly #maxFrameBytes: number;
  readonly #chunkBytes: number;
  /** The buffer of the open frame. A small buffer is reused for the next frame; a large one returns to the pool. */
  #frame = NONE;
  #used = 0;

  /**
   * @param emit gets each frame once it is full, and the last one at {@link end}. The frame is valid until `emit`
   *   returns
   * @param maxFrameBytes a lower limit, for a connection that cannot pass frames of full size
   */
  constructor(emit: (frame: Uint8Array) => void, maxFrameBytes: number = MAX_FRAME_BYTES) {
    this.#emit = emit;
    this.#maxFrameBytes = Math.min(maxFrameBytes, MAX_FRAME_BYTES);
    this.#chunkBytes = Math.min(CHUNK_BYTES, this.#maxFrameBytes - MAX_HEADER_BYTES);
  }

  /** Bytes in the frame being filled, which have not been emitted yet. */
  get bytes(): number {
    return this.#used;
  }

  /** Adds a message of at most {@link MAX_CHANNEL_MESSAGE_BYTES}, in one part or two. */
  addMessage(message: Uint8Array, rest: Uint8Array = NONE): void {
    let [head, tail] = [message, rest];
    while (head.length + tail.length > this.#chunkBytes) {
      this.#makeRoom(MIN_CHUNK_BYTES);
      const length = Math.min(this.#chunkBytes, this.#maxFrameBytes - MAX_HEADER_BYTES - this.#used);
      const ofHead = Math.min(length, head.length);
      this.#write(CHUNK, head.subarray(0, ofHead), tail.subarray(0, length - ofHead));
      head = head.subarray(ofHead);
      tail = tail.subarray(length - ofHead);
    }
    this.#makeRoom(head.length + tail.length);
    this.#write(MESSAGE, head, tail);
  }

  addControl(control: Control): void {
    const bytes = encodeControl(control);
    this.#makeRoom(bytes.length);
    this.#write(CONTROL, bytes, NONE);
  }

  /** Emits the partly filled frame, if there is one. */
  end(): void {
    if (this.#used === 0) return;
    const frame = this.#frame;
    const used = this.#used;
    this.#frame = NONE;
    this.#used = 0;
    this.#emit(frame.subarray(0, used));
    if (frame.length <= MAX_UNPOOLED_BYTES && this.#frame === NONE) this.#frame = frame;
    else giveBack(frame.buffer);
  }

  #makeRoom(bytes: number): void {
    if (this.#used + MAX_HEADER_BYTES + bytes > this.#maxFrameBytes) this.end();
  }

  #write(kind: number, head: Uint8Array, rest: Uint8Array): void {
    const length = head.length + rest.length;
    this.#frame = withRoom(this.#frame, this.#used, MAX_HEADER_BYTES + length);
    const frame = this.#frame;
    let header = (length << KIND_BITS) | kind;
    let at = this.#used;
    while (header > 0x7f) {
      frame[at] = (header & 0x7f) | 0x80;
      header >>>= 7;
      at += 1;
    }
    frame[at] = header;
    at += 1;
    frame.set(head, at);
    if (rest.length > 0) frame.set(rest, at + head.length);
    this.#used = at + length;
  }
}

/** Grows a pooled buffer by `more` bytes if needed. @returns the same buffer, or a larger one with the `used` bytes */
function withRoom(bytes: Uint8Array<ArrayBuffer>, used: number, more: number): Uint8Array<ArrayBuffer> {
  const needed = used + more;
  if (needed <= bytes.length) return bytes;
  const grown = new Uint8Array(lend(Math.max(needed, 2 * used)));
  grown.set(bytes.subarray(0, used));
  if (bytes !== NONE) giveBack(bytes.buffer);
  return grown;
}

/** Parses frames and reassembles chunked messages. After a fault the reader is unusable. */
export class ChannelFrameReader {
  /** The chunks so far of an unfinished message. Copied, or a one-byte chunk would keep its whole frame in memory. */
  #assembly = NONE;
  #assembled = 0;

  /**
   * Reads one frame. Never throws. Messages are views of the frame, so keeping a small one keeps the whole frame in
   * memory.
   */
  read(frame: Uint8Array): FrameRead {
    const inbound: Inbound[] = [];
    let at = 0;
    while (at < frame.length) {
      const header = headerAt(frame, at);
      const start = at + (header < 0x80 ? 1 : header < 0x4000 ? 2 : MAX_HEADER_BYTES);
      const end = start + (header >>> KIND_BITS);
      if (header < 0 || end > frame.length) return { ok: false, reason: 'bad-length' };
      // A plain view, because `subarray` of a Buffer takes 50 % longer.
      const next = this.#record(
        header & KIND_MASK,
        new Uint8Array(frame.buffer, frame.byteOffset + start, end - start),
      );
      if (typeof next === 'string') return { ok: false, reason: next };
      if (next !== undefined) inbound.push(next);
      at = end;
    }
    return { ok: true, inbound };
  }

  #record(kind: number, body: Uint8Array): Inbound | FrameFault | undefined {
    switch (kind) {
      case MESSAGE:
        return this.#message(body);
      case CHUNK:
        if (body.length === 0) return 'empty-chunk';
        return this.#assemble(body) ? undefined : 'message-too-long';
      case CONTROL:
        return decodeControl(body);
      default:
        return undefined;
    }
  }

  #message(body: Uint8Array): Inbound | FrameFault {
    if (this.#assembled === 0) return body;
    if (!this.#assemble(body)) return 'message-too-long';
    const bytes = this.#assembly.subarray(0, this.#assembled);
    this.#assembly = NONE;
    this.#assembled = 0;
    return bytes;
  }

  #assemble(chunk: Uint8Array): boolean {
    const needed = this.#assembled + chunk.length;
    if (needed > MAX_CHANNEL_MESSAGE_BYTES) return false;
    // The buffer grows only with bytes received, so a peer cannot claim much memory without sending.
    this.#assembly = withRoom(this.#assembly, this.#assembled, chunk.length);
    this.#assembly.set(chunk, this.#assembled);
    this.#assembled = needed;
    return true;
  }
}

/** The varint of a record, or -1 if it is not a varint in its shortest form. */
function headerAt(frame: Uint8Array, at: number): number {
  const first = frame[at] ?? 0;
  if (first < 0x80) return first;
  const second = frame[at + 1];
  if (second === undefined) return -1;
  if (second < 0x80) return second === 0 ? -1 : (second << 7) | (first & 0x7f);
  const third = frame[at + 2];
  if (third === undefined || third === 0 || third > 0x7f) return -1;
  return (third << 14) | ((second & 0x7f) << 7) | (first & 0x7f);
}

function encodeControl(control: Control): Uint8Array {
  if (control.type === 'ping') return Uint8Array.of(PING);
  if (control.type === 'pong') return Uint8Array.of(PONG);
  if (control.type === 'twin') return Uint8Array.of(TWIN);
  if (control.type === 'resume') return Uint8Array.of(RESUME, ...encodeNumber(control.number, NUMBER_BYTES));
  if (control.type === 'bulk')
    return Uint8Array.of(BULK, ...encodeNumber(control.length, LENGTH_BYTES), ...control.label);
  return Uint8Array.of(GOAWAY, ...[...reasonText(control.reason)].map((character) => character.charCodeAt(0)));
}

/** `undefined` for a type of control record that this release does not know. */
function decodeControl(body: Uint8Array): Control | FrameFault | undefined {
  switch (body[0]) {
    case undefined:
      return 'bad-control';
    case PING:
      return { type: 'ping' };
    case PONG:
      return { type: 'pong' };
    case TWIN:
      return { type: 'twin' };
    case GOAWAY: {
      const reason = String.fromCharCode(...body.subarray(1, 2 + MAX_REASON_LENGTH));
      return reason === reasonText(reason) ? { type: 'goaway', reason } : 'bad-control';
    }
    case RESUME:
      if (body.length <= NUMBER_BYTES) return 'bad-control';
      return { type: 'resume', number: decodeNumber(body, NUMBER_BYTES) };
    case BULK:
      if (body.length <= LENGTH_BYTES) return 'bad-control';
      return { type: 'bulk', length: decodeNumber(body, LENGTH_BYTES), label: body.subarray(1 + LENGTH_BYTES) };
    default:
      return undefined;
  }
}

function encodeNumber(number: number, bytes: number): readonly number[] {
  return Array.from({ length: bytes }, (_, i) => Math.floor(number / 256 ** (bytes - 1 - i)) % 256);
}

/** Reads the big-endian number that follows the type byte in the body of a control record. */
function decodeNumber(body: Uint8Array, bytes: number): number {
  return body.subarray(1, 1 + bytes).reduce((sum, byte) => sum * 256 + byte, 0);
}

/** Limits a goaway reason to printable ASCII, because it ends up in other people's logs and terminals. */
function reasonText(reason: string): string {
  return reason.slice(0, MAX_REASON_LENGTH).replace(/[^\x20-\x7e]/g, '?');
}
