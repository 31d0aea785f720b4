/**
 * The decoder for canonical CBOR, in the profile that payload-cbor-codec.ts describes. The bytes come from peers, so
 * the decoder never throws, and never allocates for a length that the input does not back. Every payload that it
 * accepts encodes to the same bytes again.
 */
import { Utf8DecodeCache } from './utf8-decode-cache.ts';
import { fromHalf, HALF_NAN, toHalf } from './half-precision-float.ts';
import { MAJOR, MAX_DEPTH, SIMPLE } from './payload-cbor-constants.ts';

/** Why bytes are not a payload. These strings are stable between releases, so metrics can count them. */
export type PayloadReason =
  /** A map key that is not text, or is `__proto__`. */
  | 'bad-key'
  | 'bad-utf8'
  /** A length or count that exceeds the remaining bytes. */
  | 'claims-too-much'
  | 'duplicate-key'
  /** An indefinite-length item. */
  | 'indefinite'
  /** Not CBOR: an item begins with a byte that RFC 8949 reserves. */
  | 'malformed'
  /** Valid CBOR, but not canonical: an overlong integer, length or float, unsorted keys, or a non-canonical NaN. */
  | 'not-canonical'
  | 'tag'
  | 'too-deep'
  | 'trailing-bytes'
  /** The bytes end too early. */
  | 'truncated'
  /** A CBOR simple value that payloads do not allow, such as `undefined`. */
  | 'unsupported';

/** The result of decoding. Byte strings in `value` are copies, and objects are plain. */
export type DecodedPayload =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly reason: PayloadReason };

/**
 * What V8 takes beyond the content, at most: for a list, a map or a byte string, for an item of a list, and for an
 * entry of a map with its key. Measured on Node 20.
 */
const HEAP_BYTES = { object: 200, item: 32, entry: 160 } as const;
export const MOST_HEAP_PER_BYTE: number = HEAP_BYTES.object + HEAP_BYTES.item;
/**
 * Beyond this much heap, which 64 KiB cannot reach, a payload's empty byte strings are one object, and its lists have
 * no spare room. That halves the worst case: a megabyte takes 115 MB.
 */
const COMPACT_FROM_BYTES: number = 16 * 1024 * 1024;
/** An object, since a variable would allocate for each sum beyond the small integers. */
const meter = { heapBytes: 0 };

/**
 * A running total of the heap that decoded payloads have taken beyond their content. One byte can take 200, so no
 * bound on encoded bytes limits it. The difference across a call measures all that the call decodes, at any nesting.
 */
export function decodedHeapBytes(): number {
  return meter.heapBytes;
}

/** Decodes a payload. Never throws. Takes time and memory linear in the length. */
export function decodePayload(bytes: Uint8Array): DecodedPayload {
  const reader = new PayloadReader(bytes);
  const value = reader.whole();
  return value === undefined ? { ok: false, reason: reader.reason } : { ok: true, value };
}

/** As {@link dataIn}, but byte strings are views, which spares an allocation for each. Each retains all of `bytes`. */
export function viewsIn(bytes: Uint8Array): unknown {
  return new PayloadReader(bytes, true).whole();
}

/** As {@link dataIn}, but gives up at the head of the first value that would take the heap beyond a bound. */
export function dataWithin(bytes: Uint8Array, maxHeapBytes: number): unknown {
  return new PayloadReader(bytes, false, maxHeapBytes).whole();
}

/** If a payload is a single byte string, returns a view of its content. @param from the offset of the payload */
export function viewBytes(bytes: Uint8Array, from: number = 0): Uint8Array | undefined {
  const first = bytes[from] ?? 0;
  if ((first & 0xe0) !== MAJOR.bytes) return undefined;
  const info = first & 0x1f;
  const width = info < 24 ? 0 : info < 27 ? 1 << (info - 24) : Infinity;
  const start = from + 1 + width;
  if (bytes.length < start) return undefined;
  let length = width === 0 ? info : 0;
  for (let at = from + 1; at < start; at += 1) length = length * 256 + bytes[at]!;
  const isShortest = width === 0 || length >= LEAST_ARGUMENT[info - 24]!;
  // The `Uint8Array` constructor makes the view in two thirds of the time that `subarray` takes.
  return isShortest && length === bytes.length - start
    ? new Uint8Array(bytes.buffer, bytes.byteOffset + start, length)
    : undefined;
}

// `ignoreBOM: true` keeps a leading U+FEFF.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Up to this length, a loop is faster than `TextDecoder`. This saves a fifth of the time for a typical payload. */
const SHORT_TEXT_BYTES = 32;
/** Up to this length, that of a hash, a loop copies faster than `set` with a view. */
const SHORT_BYTES = 32;

/** A cache of decoded CBOR map keys, since an app's objects repeat the same few field names. */
const keys = /* @__PURE__ */ new Utf8DecodeCache(decodeText);

const DIGIT_NINE = 0x39;
/** The highest index. Its key sorts after that of every other index, so no map has it when its first far one comes. */
const HIGH_INDEX = 2 ** 32 - 2;

/** The least argument that needs 1, 2, 4 or 8 bytes. Smaller ones have a shorter form. */
const LEAST_ARGUMENT = [24, 2 ** 8, 2 ** 16, 2 ** 32] as const;

/**
 * A recursive-descent reader. Its methods return `undefined` on failure and set `reason`; no payload value is
 * `undefined`.
 */
class PayloadReader {
  reason: PayloadReason = 'malformed';
  readonly #bytes: Uint8Array;
  /** A view for floats and large integers. It is created on first use, since most payloads have neither. */
  #dataView: DataView | undefined;
  readonly #makesViews: boolean;
  readonly #maxHeapBytes: number | undefined;
  #empty: Uint8Array | undefined;
  #at = 0;
  #heapBytes = 0;

  constructor(bytes: Uint8Array, makesViews = false, maxHeapBytes?: number) {
    this.#maxHeapBytes = maxHeapBytes;
    this.#bytes = bytes;
    this.#makesViews = makesViews;
  }

  get #view(): DataView {
    this.#dataView ??= new DataView(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.byteLength);
    return this.#dataView;
  }

  whole(): unknown {
    const value = this.#item(0);
    meter.heapBytes += this.#heapBytes;
    return value !== undefined && this.#left() > 0 ? this.#fail('trailing-bytes') : value;
  }

  /** Reads the next item. `depth` is the number of containers around it. */
  #item(depth: number): unknown {
    const first = this.#bytes[this.#at];
    if (first === undefined) return this.#fail('truncated');
    this.#at += 1;
    const major = first & 0xe0;
    if (major === MAJOR.simple) return this.#simple(first);
    if (major === MAJOR.tag) return this.#fail('tag');
    const argument = this.#argument(first);
    if (argument === undefined) return undefined;
    if (major === MAJOR.unsigned) return argument;
    if (major === MAJOR.negative) return negative(argument);
    // Each item takes at least one byte, and each map entry two.
    if (argument > (major === MAJOR.map ? this.#left() / 2 : this.#left())) return this.#fail('claims-too-much');
    const length = Number(argument);
    if (major === MAJOR.text) return this.#text(length);
    const partBytes = major === MAJOR.array ? HEAP_BYTES.item : major === MAJOR.map ? HEAP_BYTES.entry : 0;
    const heapBytes = this.#heapBytes + HEAP_BYTES.object + length * partBytes;
    if (heapBytes > (this.#maxHeapBytes ?? heapBytes)) return this.#fail('claims-too-much');
    this.#heapBytes = heapBytes;
    if (major === MAJOR.bytes) return this.#byteString(length);
    if (depth === MAX_DEPTH) return this.#fail('too-deep');
    return major === MAJOR.array ? this.#array(length, depth + 1) : this.#map(length, depth + 1);
  }

  /** Reads the argument of a CBOR head. Beyond the safe integers it is a bigint. */
  #argument(first: number): number | bigint | undefined {
    const info = first & 0x1f;
    if (info < 24) return info;
    if (info > 27) return this.#fail(info === 31 && isSized(first & 0xe0) ? 'indefinite' : 'malformed');
    const width = 1 << (info - 24);
    const at = this.#take(width);
    if (at === undefined) return undefined;
    const value = this.#unsigned(at, width);
    return value < (LEAST_ARGUMENT[info - 24] ?? 0) ? this.#fail('not-canonical') : value;
  }

  #unsigned(at: number, width: number): number | bigint {
    // Every message has an 8-byte timestamp, so this path avoids both a DataView and a bigint.
    let value = 0;
    for (let i = 0; i < width; i += 1) value = value * 256 + this.#bytes[at + i]!;
    return value <= Number.MAX_SAFE_INTEGER ? value : this.#view.getBigUint64(at);
  }

  #byteString(length: number): Uint8Array {
    const bytes = this.#bytes;
    const at = this.#at;
    this.#at += length;
    if (this.#makesViews) return new Uint8Array(bytes.buffer, bytes.byteOffset + at, length);
    if (length === 0 && this.#heapBytes > COMPACT_FROM_BYTES) return (this.#empty ??= new Uint8Array(0));
    // Copy, or the value would retain the whole frame. Faster than `slice`, which on a Buffer also returns a Buffer.
    const copy = new Uint8Array(length);
    if (length <= SHORT_BYTES) for (let i = 0; i < length; i += 1) copy[i] = bytes[at + i]!;
    else copy.set(new Uint8Array(bytes.buffer, bytes.byteOffset + at, length));
    return copy;
  }

  #text(length: number): string | undefined {
    const at = this.#at;
    this.#at += length;
    return decodeText(this.#bytes, at, length) ?? this.#fail('bad-utf8');
  }

  #array(count: number, depth: number): unknown[] | undefined {
    const items: unknown[] = [];
    for (let i = 0; i < count; i += 1) {
      const item = this.#item(depth);
      if (item === undefined) return undefined;
      items.push(item);
    }
    return this.#heapBytes > COMPACT_FROM_BYTES ? items.slice() : items;
  }

  #map(count: number, depth: number): Record<string, unknown> | undefined {
    const map: Record<string, unknown> = {};
    let lastStart = 0;
    let lastEnd = 0;
    let isHashed = false;
    for (let i = 0; i < count; i += 1) {
      const start = this.#at;
      const key = this.#key();
      if (key === undefined) return undefined;
      const order = i === 0 ? 1 : this.#compareKeys(start, lastStart, lastEnd);
      if (order <= 0) return this.#fail(order === 0 ? 'duplicate-key' : 'not-canonical');
      lastStart = start;
      lastEnd = this.#at;
      const value = this.#item(depth);
      if (value === undefined) return undefined;
      isHashed ||= isFarIndex(key, count) && hashIndexes(map);
      // Defines an own property, even if Object.prototype has a setter of that name.
      if (key in map) Object.defineProperty(map, key, { value, writable: true, enumerable: true, configurable: true });
      else map[key] = value;
    }
    return map;
  }

  #key(): string | undefined {
    const first = this.#bytes[this.#at];
    if (first === undefined) return this.#fail('truncated');
    if ((first & 0xe0) !== MAJOR.text) return this.#fail('bad-key');
    this.#at += 1;
    const length = this.#argument(first);
    if (length === undefined) return undefined;
    if (length > this.#left()) return this.#fail('claims-too-much');
    const key = length <= SHORT_TEXT_BYTES ? this.#knownKey(Number(length)) : this.#text(Number(length));
    // The map key `__proto__` is refused, because with it an `Object.assign` in the app would set a prototype.
    return key === '__proto__' ? this.#fail('bad-key') : key;
  }

  #knownKey(length: number): string | undefined {
    const key = keys.read(this.#bytes, this.#at, length);
    this.#at += length;
    return key ?? this.#fail('bad-utf8');
  }

  /** Compares the encoded key at `start` with the previous one. Keys of different lengths differ in their heads. */
  #compareKeys(start: number, lastStart: number, lastEnd: number): number {
    const bytes = this.#bytes;
    for (let i = 0; i < lastEnd - lastStart; i += 1) {
      const difference = bytes[start + i]! - bytes[lastStart + i]!;
      if (difference !== 0) return difference;
    }
    return 0;
  }

  #simple(first: number): boolean | number | null | undefined {
    switch (first) {
      case SIMPLE.false:
        return false;
      case SIMPLE.true:
        return true;
      case SIMPLE.null:
        return null;
      case SIMPLE.half:
      case SIMPLE.single:
      case SIMPLE.double:
        return this.#float(first);
      default:
        return this.#fail((first & 0x1f) > 24 ? 'malformed' : 'unsupported');
    }
  }

  #float(first: number): number | undefined {
    const at = this.#take(first === SIMPLE.half ? 2 : first === SIMPLE.single ? 4 : 8);
    if (at === undefined) return undefined;
    let value: number;
    let shortest: boolean;
    if (first === SIMPLE.half) {
      const bits = this.#view.getUint16(at);
      value = fromHalf(bits);
      shortest = !Number.isNaN(value) || bits === HALF_NAN;
    } else if (first === SIMPLE.single) {
      value = this.#view.getFloat32(at);
      shortest = toHalf(value) === undefined;
    } else {
      value = this.#view.getFloat64(at);
      shortest = !Number.isNaN(value) && Math.fround(value) !== value;
    }
    return shortest && !Number.isSafeInteger(value) ? value : this.#fail('not-canonical');
  }

  /** Consumes `bytes` bytes. @returns their offset */
  #take(bytes: number): number | undefined {
    if (this.#left() < bytes) return this.#fail('truncated');
    const at = this.#at;
    this.#at += bytes;
    return at;
  }

  #left(): number {
    return this.#bytes.length - this.#at;
  }

  #fail(reason: PayloadReason): undefined {
    this.reason = reason;
    return undefined;
  }
}

/** Whether V8 would leave many more holes before this key than the map has entries: `{ 999: 0 }` would take 12 kB. */
function isFarIndex(key: string, count: number): boolean {
  return key.charCodeAt(0) <= DIGIT_NINE && Number(key) > 2 * count;
}

/** Once an object has had so high an index, V8 keeps its indexes in a hash table for good. */
function hashIndexes(map: Record<string, unknown>): boolean {
  map[HIGH_INDEX] = null;
  return Reflect.deleteProperty(map, HIGH_INDEX);
}

function isSized(major: number): boolean {
  return major === MAJOR.bytes || major === MAJOR.text || major === MAJOR.array || major === MAJOR.map;
}

function negative(argument: number | bigint): number | bigint {
  // CBOR encodes the integer -1 - argument. For the argument 2^53 - 1, that is no safe integer, and needs a bigint.
  return typeof argument === 'number' && argument < Number.MAX_SAFE_INTEGER ? -1 - argument : -1n - BigInt(argument);
}

function decodeText(bytes: Uint8Array, at = 0, length: number = bytes.length): string | undefined {
  const short = length <= SHORT_TEXT_BYTES ? ascii(bytes, at, length) : undefined;
  if (short !== undefined) return short;
  try {
    return decoder.decode(bytes.subarray(at, at + length));
  } catch {
    return undefined;
  }
}

/** Decodes bytes as ASCII text. Returns `undefined` if a byte is not ASCII. */
function ascii(bytes: Uint8Array, at: number, length: number): string | undefined {
  // Concatenation would allocate a string for each character.
  const codes = new Array<number>(length);
  for (let i = 0; i < length; i += 1) {
    const byte = bytes[at + i] ?? 0;
    if (byte > 0x7f) return undefined;
    codes[i] = byte;
  }
  return String.fromCharCode.apply(undefined, codes);
}

/**
 * Decodes a payload, for callers that need no reason for a failure. @returns `undefined` if it is missing or invalid
 */
export function dataIn(payload: Uint8Array | undefined): unknown {
  const decoded = payload && decodePayload(payload);
  return decoded?.ok === true ? decoded.value : undefined;
}
