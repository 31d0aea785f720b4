/**
 * The messages between two nodes, and their codec (docs/protocol/topics.md#node-messages). Fixed binary layouts: a type
 * byte, then fields in order; strings and byte runs carry their length. Future versions may add types, and fields after
 * the last one, unless that field extends to the end of the message. Decoding never throws.
 */
import { Buffer } from '#platform';
import { ID_BYTES, type PeerId } from '../../../base/ids.ts';
import { Utf8DecodeCache } from '../../../marks/utf8-decode-cache.ts';
import { MAX_NAME_BYTES } from '../../../marks/name-validation.ts';
import { MAX_PATH_BYTES } from '../../../marks/reserved-paths.ts';

/** `sub` identifies a subscription, and `number` a poke or a barrier: u32s, unique among the requester's open ones. */
export type NodeMessage =
  /** Subscribes to a path of the agent with the blinded name `topic`. Answered by WatchAck. */
  | { readonly type: 'Watch'; readonly sub: number; readonly topic: string; readonly path: string }
  /** The answer to a Watch. `refused` is "" when accepted. */
  | { readonly type: 'WatchAck'; readonly sub: number; readonly refused: string }
  | { readonly type: 'Fact'; readonly sub: number; readonly mark: string; readonly payload: Uint8Array }
  | { readonly type: 'Kick'; readonly sub: number; readonly reason: string }
  | { readonly type: 'Leave'; readonly sub: number }
  | {
      readonly type: 'Poke';
      readonly number: number;
      readonly topic: string;
      readonly mark: string;
      readonly payload: Uint8Array;
    }
  /** The answer to a Poke. `refused` is "" when accepted. */
  | { readonly type: 'PokeAck'; readonly number: number; readonly refused: string }
  /** A signed address record: the sender's own, or that of a peer whose address the receiver asked for with a Find. */
  | { readonly type: 'Record'; readonly record: Uint8Array }
  /** Requests a BarrierAck once the receiver has processed all earlier messages, and its watches are answered. */
  | { readonly type: 'Barrier'; readonly number: number }
  | { readonly type: 'BarrierAck'; readonly number: number }
  /** A HyParView message, such as a Join or a Shuffle, for the overlay of one topic. */
  | { readonly type: 'Overlay'; readonly topic: string; readonly payload: Uint8Array }
  /** Asks for a peer's address. The answer, if there is one, is that peer's Record. */
  | { readonly type: 'Find'; readonly peer: PeerId }
  /** A frame of the exchange (src/runtime/exchange) for a subscription: rumors, offers and losses. */
  | { readonly type: 'Rumors'; readonly sub: number; readonly records: Uint8Array }
  /** The subscriber's answers to Rumors: requests and acknowledgements. */
  | { readonly type: 'Receipts'; readonly sub: number; readonly records: Uint8Array };

export type Decoded =
  { readonly ok: true; readonly message: NodeMessage } | { readonly ok: false; readonly reason: string };

/** The reason for a message of an unknown type. It is no protocol violation: newer versions have more types. */
export const UNKNOWN_TYPE = 'unknown-type';

/** Length of a blinded topic name: half an HMAC-SHA-256, since every poke has one. That is still too long to guess. */
export const TOPIC_NAME_BYTES = 16;

const utf8 = /* @__PURE__ */ new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** A cache of decoded marks. Nearly all messages have a mark, and most have the same few. */
const knownMarks = /* @__PURE__ */ new Utf8DecodeCache(decodeText);

/** The longest reason in a refusal or a Kick, in bytes of UTF-8 (our choice). */
const MAX_REASON_BYTES = 256;
const MAX_RECORD_BYTES = 512;
/** Largest overlay message: eight address records, and the size of a ninth for the other fields (our choice). */
export const MAX_OVERLAY_BYTES: number = 9 * MAX_RECORD_BYTES;

const TYPES = [
  'Watch',
  'WatchAck',
  'Fact',
  'Kick',
  'Leave',
  'Poke',
  'PokeAck',
  'Record',
  'Barrier',
  'BarrierAck',
  'Overlay',
  'Find',
  'Rumors',
  'Receipts',
] as const;
const TYPE_BYTE: Readonly<Record<NodeMessage['type'], number>> = Object.freeze(
  Object.fromEntries(TYPES.map((type, index) => [type, index + 1])) as Record<NodeMessage['type'], number>,
);

/** Encodes a message. Truncates reasons that are too long; callers check all other lengths. */
export function encodeMessage(message: NodeMessage): Uint8Array {
  switch (message.type) {
    case 'Watch':
      return concat(head(message.type, message.sub), Buffer.from(message.topic, 'hex'), text(message.path, 2));
    case 'WatchAck':
    case 'Kick':
      return concat(
        head(message.type, message.sub),
        text(clip(message.type === 'Kick' ? message.reason : message.refused), 2),
      );
    case 'Fact':
      return concat(factHead(message.sub, message.mark), message.payload);
    case 'Leave':
      return head(message.type, message.sub);
    case 'Poke':
      return concat(
        head(message.type, message.number),
        Buffer.from(message.topic, 'hex'),
        text(message.mark, 1),
        message.payload,
      );
    case 'PokeAck':
      return concat(head(message.type, message.number), text(clip(message.refused), 2));
    case 'Record':
      return concat(Uint8Array.of(TYPE_BYTE.Record), message.record);
    case 'Barrier':
    case 'BarrierAck':
      return head(message.type, message.number);
    case 'Overlay':
      return concat(Uint8Array.of(TYPE_BYTE.Overlay), Buffer.from(message.topic, 'hex'), message.payload);
    case 'Find':
      return concat(Uint8Array.of(TYPE_BYTE.Find), Buffer.from(message.peer, 'hex'));
    case 'Rumors':
    case 'Receipts':
      return concat(head(message.type, message.sub), message.records);
  }
}

/** The encoded header of a `Fact`, before the payload. All facts of one mark to one subscriber share it. */
export function factHead(sub: number, mark: string): Uint8Array {
  return concat(head('Fact', sub), text(mark, 1));
}

/** The encoded header of every `Rumors` message to one subscriber. */
export function rumorsHead(sub: number): Uint8Array {
  return head('Rumors', sub);
}

/** Decodes a message. Never throws: the caller decides whether to disconnect the sender of a bad message. */
export function decodeMessage(bytes: Uint8Array): Decoded {
  const reader = new MessageReader(bytes);
  const type = TYPES[reader.u8() - 1];
  if (type === undefined) return { ok: false, reason: reader.wrong ?? UNKNOWN_TYPE };
  const message = readBody(type, reader);
  return reader.wrong === undefined ? { ok: true, message } : { ok: false, reason: reader.wrong };
}

function readBody(type: NodeMessage['type'], reader: MessageReader): NodeMessage {
  switch (type) {
    case 'Watch':
      return { type, sub: reader.u32(), topic: reader.topic(), path: reader.text(2, MAX_PATH_BYTES) };
    case 'WatchAck':
      return { type, sub: reader.u32(), refused: reader.text(2, MAX_REASON_BYTES) };
    case 'Fact':
      return { type, sub: reader.u32(), mark: reader.text(1, MAX_NAME_BYTES), payload: reader.rest() };
    case 'Kick':
      return { type, sub: reader.u32(), reason: reader.text(2, MAX_REASON_BYTES) };
    case 'Leave':
      return { type, sub: reader.u32() };
    case 'Poke':
      return {
        type,
        number: reader.u32(),
        topic: reader.topic(),
        mark: reader.text(1, MAX_NAME_BYTES),
        payload: reader.rest(),
      };
    case 'PokeAck':
      return { type, number: reader.u32(), refused: reader.text(2, MAX_REASON_BYTES) };
    case 'Record':
      return { type, record: reader.rest(MAX_RECORD_BYTES) };
    case 'Barrier':
    case 'BarrierAck':
      return { type, number: reader.u32() };
    case 'Overlay':
      return { type, topic: reader.topic(), payload: reader.rest(MAX_OVERLAY_BYTES) };
    case 'Find':
      return { type, peer: reader.peer() };
    case 'Rumors':
    case 'Receipts':
      return { type, sub: reader.u32(), records: reader.rest() };
  }
}

/**
 * A cursor over a message. After an error it returns empty values and `wrong` holds the first error, so callers need
 * not check each read.
 */
class MessageReader {
  wrong: string | undefined;
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  u8(): number {
    const at = this.#take(1);
    return at < 0 ? 0 : this.#bytes[at]!;
  }

  u32(): number {
    const at = this.#take(4);
    const bytes = this.#bytes;
    return at < 0 ? 0 : ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
  }

  topic(): string {
    return this.#hex(TOPIC_NAME_BYTES);
  }

  peer(): PeerId {
    return this.#hex(ID_BYTES) as PeerId;
  }

  text(lengthBytes: 1 | 2, maxBytes: number): string {
    const length = lengthBytes === 1 ? this.u8() : this.u8() * 256 + this.u8();
    if (length > maxBytes) this.wrong ??= 'text-too-long';
    const at = this.#take(length);
    if (this.wrong !== undefined) return '';
    const value =
      lengthBytes === 1 ? knownMarks.read(this.#bytes, at, length) : decodeText(this.#bytes.subarray(at, at + length));
    if (value === undefined) this.wrong ??= 'bad-utf8';
    return value ?? '';
  }

  rest(maxBytes: number = Infinity): Uint8Array {
    if (this.#bytes.length - this.#at > maxBytes) this.wrong ??= 'too-long';
    return this.#bytes.subarray(this.#at);
  }

  #hex(length: number): string {
    const at = this.#take(length);
    return at < 0 ? '' : Buffer.from(this.#bytes.subarray(at, at + length)).toString('hex');
  }

  /** Advances by `length` bytes. @returns their offset, or -1 after an error */
  #take(length: number): number {
    const at = this.#at;
    if (this.wrong === undefined && at + length <= this.#bytes.length) {
      this.#at = at + length;
      return at;
    }
    this.wrong ??= 'truncated';
    return -1;
  }
}

function decodeText(bytes: Uint8Array): string | undefined {
  try {
    return utf8.decode(bytes);
  } catch {
    return undefined;
  }
}

function head(type: NodeMessage['type'], number: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(5);
  bytes[0] = TYPE_BYTE[type];
  bytes.writeUInt32BE(number, 1);
  return bytes;
}

function text(value: string, lengthBytes: 1 | 2): Uint8Array {
  const bytes = Buffer.from(value, 'utf8');
  return concat(
    lengthBytes === 1 ? Uint8Array.of(bytes.length) : Uint8Array.of(bytes.length >> 8, bytes.length & 255),
    bytes,
  );
}

/** Truncates the text that explains a refusal or a Kick to `MAX_REASON_BYTES`, at a character boundary. */
function clip(reason: string): string {
  if (Buffer.byteLength(reason) <= MAX_REASON_BYTES) return reason;
  return Buffer.from(reason)
    .subarray(0, MAX_REASON_BYTES)
    .toString('utf8')
    .replace(/\uFFFD+$/, '');
}

function concat(...parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(parts);
}
