/**
 * The encoder for canonical CBOR, in the profile that payload-cbor-codec.ts describes. The data come from the local
 * app, so invalid data throw.
 */
import { HearsayError } from '../base/errors.ts';
import { keepNewest } from '../base/util/fifo-eviction.ts';
import { isBytes } from '../base/util/is-bytes.ts';
import { giveBack, lend } from '../base/util/buffer-pool.ts';
import { HARD_MAX_PAYLOAD_BYTES } from '../base/limits.ts';
import { toHalf } from './half-precision-float.ts';
import { MAJOR, MAX_DEPTH, SIMPLE } from './payload-cbor-constants.ts';
import { MAX_SHARED_BYTES, Slab } from '../base/util/slab.ts';

/** Size of the buffer that a writer reuses. Larger payloads are written into a pooled buffer. */
const REUSED_BYTES = 32 * 1024;
/** Longest text that is encoded without allocating, in UTF-16 units. */
const SHORT_TEXT_UNITS = 4096;
/** The most characters of a field name that an error message shows. */
const SHOWN_KEY_CHARACTERS = 40;
const MAX_UINT64 = 2n ** 64n - 1n;
const LONE_SURROGATE = /\p{Surrogate}/u;
const encoder = new TextEncoder();
/** A cache of short keys in UTF-8, since an app's objects repeat the same few. As large as the decoder's. */
const knownKeys = new Map<string, Uint8Array>();
const MAX_KNOWN_KEYS = 64;
const MAX_KNOWN_KEY_UNITS = 32;
/** The scratch buffer for short text. A UTF-16 unit takes up to three bytes. */
const shortText = new Uint8Array(3 * SHORT_TEXT_UNITS);

/** Reused, since making one costs more than a small payload. `undefined` while in use: a getter may re-enter. */
let idleWriter: Writer | undefined;

/**
 * Encodes a value. Equal values always give equal bytes.
 * @param maxBytes Largest result. @defaultValue 1 MiB, the largest payload there is
 * @param around Containers that the caller will put around the result. They count against the depth of 16.
 *   @defaultValue 0
 * @throws HearsayError `HEARSAY_BAD_DATA` naming path and rule, `HEARSAY_TOO_LARGE` naming both sizes.
 */
export function encodePayload(
  value: unknown,
  maxBytes: number = HARD_MAX_PAYLOAD_BYTES,
  around: number = 0,
): Uint8Array {
  return encodeWith(value, maxBytes, MAX_DEPTH - around, 0, copyOf);
}

const outgoing = new Slab();
const published = new Slab();

/**
 * Encodes a value to publish, after `headroom` free bytes for the rumor's header, which do not count against
 * `maxBytes`. The result may be a pooled buffer: the caller that copies it may give it back (base/util/buffer-pool.ts).
 * @throws HearsayError as {@link encodePayload} does
 */
export function encodeWithHeadroom(headroom: number, value: unknown, maxBytes: number, around = 0): Uint8Array {
  return encodeWith(value, maxBytes, MAX_DEPTH - around, headroom, lentCopyOf);
}

/** @param take receives the encoded bytes, which are valid until it returns. It may retain them only if `isLent` */
function encodeWith(
  value: unknown,
  maxBytes: number,
  maxDepth: number,
  headroom: number,
  take: (bytes: Uint8Array, isLent: boolean) => Uint8Array,
): Uint8Array {
  const writer = idleWriter ?? new Writer();
  idleWriter = undefined;
  const bytes = writer.encode(value, maxBytes, maxDepth, headroom, take);
  // Release the `Writer` for reuse only after a successful encoding, because an error leaves it in an undefined state.
  idleWriter = writer;
  return bytes;
}

function lentCopyOf(bytes: Uint8Array, isLent: boolean): Uint8Array {
  if (isLent) return bytes;
  if (bytes.length <= MAX_SHARED_BYTES) return published.copy(bytes);
  const copy = new Uint8Array(lend(bytes.length), 0, bytes.length);
  copy.set(bytes);
  return copy;
}

/** Copies encoded bytes out of the encoder's buffer, in half the time of `slice`. */
function copyOf(bytes: Uint8Array, isLent: boolean): Uint8Array {
  const copy = new Uint8Array(bytes.length);
  copy.set(bytes);
  if (isLent) giveBack(bytes.buffer);
  return copy;
}

/**
 * Encodes a value to send and then drop. The result may be a view of a slab. Rumors are byte strings, and this copies
 * them once instead of twice.
 * @throws HearsayError as {@link encodePayload} does
 */
export function encodeToSend(value: unknown, maxBytes: number): Uint8Array {
  if (!isBytes(value) || value.length < 2 ** 8 || value.length >= 2 ** 16 || value.length + 3 > maxBytes)
    return encodePayload(value, maxBytes);
  const bytes = outgoing.take(3 + value.length);
  bytes[0] = MAJOR.bytes | 25;
  bytes[1] = value.length >>> 8;
  bytes[2] = value.length;
  bytes.set(value, 3);
  return bytes;
}

/** Describes a value for an error without revealing it: `a string`, `an array`, `a Date`. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (Array.isArray(value)) return 'an array';
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (isPlain(value)) return 'an object';
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  return tag === 'Object' ? 'an instance of a class' : `${/^[AEIO]/.test(tag) ? 'an' : 'a'} ${tag}`;
}

/** The key of a message's origin inside an operator. Payloads leave it out, since a batch has messages as its data. */
export const ORIGIN: unique symbol = Symbol('origin');

/** Whether an object is a literal or made by `Object.create(null)`, in any realm. */
export function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && isPlain(value);
}

/** Deep-copies data that {@link encodePayload} accepts. */
export function copyData(data: unknown): unknown {
  if (typeof data !== 'object' || data === null) return data;
  if (isBytes(data)) return new Uint8Array(data);
  if (Array.isArray(data)) return data.map(copyData);
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(data)) {
    const value = copyData((data as typeof copy)[key]);
    if (value === undefined) continue;
    // Defines an own property, even if Object.prototype has a setter of that name.
    if (key in copy) Object.defineProperty(copy, key, { value, writable: true, enumerable: true, configurable: true });
    else copy[key] = value;
  }
  return copy;
}

class Writer {
  readonly #reused = new DataView(new ArrayBuffer(REUSED_BYTES));
  readonly #reusedBytes = new Uint8Array(this.#reused.buffer);
  #view = this.#reused;
  #bytes = this.#reusedBytes;
  #length = 0;
  /** The number of bytes left free before the encoded payload, into which the caller can write a rumor's header. */
  #headroom = 0;
  #maxBytes = 0;
  #maxDepth = 0;
  /** The objects and arrays within which the value that is being encoded is nested, outermost first. */
  readonly #ancestors: object[] = [];
  /** The keys and indexes that lead to the current value. */
  readonly #path: (string | number)[] = [];

  /** See {@link encodeWith}. */
  encode(
    value: unknown,
    maxBytes: number,
    maxDepth: number,
    headroom: number,
    take: (bytes: Uint8Array, isLent: boolean) => Uint8Array,
  ): Uint8Array {
    this.#view = this.#reused;
    this.#bytes = this.#reusedBytes;
    this.#length = this.#headroom = headroom;
    this.#maxBytes = maxBytes + headroom;
    this.#maxDepth = maxDepth;
    this.#item(value);
    return take(new Uint8Array(this.#bytes.buffer, 0, this.#length), this.#bytes !== this.#reusedBytes);
  }

  #item(value: unknown): void {
    switch (typeof value) {
      case 'string':
        return this.#raw(MAJOR.text, this.#utf8(value));
      case 'number':
        return Number.isSafeInteger(value) ? this.#integer(value) : this.#float(value);
      case 'bigint':
        return this.#bigint(value);
      case 'boolean':
        return this.#byte(value ? SIMPLE.true : SIMPLE.false);
      case 'object':
        if (value === null) return this.#byte(SIMPLE.null);
        if (isBytes(value)) return this.#raw(MAJOR.bytes, value);
        return this.#container(value);
      default:
        return this.#refuse('to be plain data', kindOf(value));
    }
  }

  #container(value: object): void {
    if (this.#ancestors.includes(value)) this.#refuse('not to contain itself', 'a cycle');
    if (this.#ancestors.length === this.#maxDepth) this.#refuse(`to nest at most ${this.#maxDepth} deep`, 'more');
    this.#ancestors.push(value);
    if (Array.isArray(value)) this.#array(value);
    else if (isPlain(value)) this.#map(value);
    else
      this.#refuse(
        'to be plain data: null, a boolean, number, string, Uint8Array, array or plain object',
        kindOf(value),
      );
    this.#ancestors.pop();
  }

  #array(items: readonly unknown[]): void {
    this.#head(MAJOR.array, items.length);
    for (let i = 0; i < items.length; i += 1) this.#child(i, items[i]);
  }

  #map(value: object): void {
    if (Object.getOwnPropertySymbols(value).some((key) => key !== ORIGIN))
      this.#refuse('to have strings as keys', 'a symbol');
    // Reads each value once, so that a getter cannot change it between the check and the writing.
    const entries: Entry[] = [];
    for (const key of Object.keys(value)) {
      const member = (value as Readonly<Record<string, unknown>>)[key];
      if (member === undefined) continue;
      if (key === '__proto__') this.#refuse('to have no key `__proto__`', 'one');
      entries.push({ key, utf8: this.#key(key), value: member });
    }
    if (entries.length > 1) entries.sort(compareEntries);
    this.#head(MAJOR.map, entries.length);
    for (const entry of entries) {
      this.#raw(MAJOR.text, entry.utf8);
      this.#child(entry.key, entry.value);
    }
  }

  #key(key: string): Uint8Array {
    const known = knownKeys.get(key);
    if (known !== undefined) return known;
    const utf8 = this.#utf8(key).slice();
    if (key.length > MAX_KNOWN_KEY_UNITS) return utf8;
    knownKeys.set(key, utf8);
    keepNewest(knownKeys, MAX_KNOWN_KEYS);
    return utf8;
  }

  #child(step: string | number, value: unknown): void {
    this.#path.push(step);
    this.#item(value);
    this.#path.pop();
  }

  #integer(value: number): void {
    if (value >= 0) this.#head(MAJOR.unsigned, value);
    else this.#head(MAJOR.negative, -1 - value);
  }

  #bigint(value: bigint): void {
    if (value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER) {
      this.#refuse('to be a number (a bigint this small would arrive as one)', 'a bigint');
    }
    const argument = value < 0n ? -1n - value : value;
    if (argument > MAX_UINT64) this.#refuse('to fit 64 bits', 'a larger bigint');
    const at = this.#reserve(9);
    this.#view.setUint8(at, (value < 0n ? MAJOR.negative : MAJOR.unsigned) | 27);
    this.#view.setBigUint64(at + 1, argument);
  }

  #float(value: number): void {
    const half = toHalf(value);
    if (half !== undefined) {
      const at = this.#reserve(3);
      this.#view.setUint8(at, SIMPLE.half);
      this.#view.setUint16(at + 1, half);
    } else if (Math.fround(value) === value) {
      const at = this.#reserve(5);
      this.#view.setUint8(at, SIMPLE.single);
      this.#view.setFloat32(at + 1, value);
    } else {
      const at = this.#reserve(9);
      this.#view.setUint8(at, SIMPLE.double);
      this.#view.setFloat64(at + 1, value);
    }
  }

  /** Encodes text as UTF-8. The result is valid until the next call. */
  #utf8(text: string): Uint8Array {
    // Fails early, before encoding: text never has fewer bytes than UTF-16 units.
    if (text.length > this.#maxBytes - this.#length) this.#tooLarge(this.#length + text.length);
    const utf8 =
      text.length > SHORT_TEXT_UNITS
        ? encoder.encode(text)
        : shortText.subarray(0, encoder.encodeInto(text, shortText).written);
    // Text with as many UTF-8 bytes as UTF-16 units is ASCII, and needs no search for lone surrogates.
    if (utf8.length !== text.length && LONE_SURROGATE.test(text))
      this.#refuse('to be well-formed text', 'a lone surrogate');
    return utf8;
  }

  #raw(major: number, bytes: Uint8Array): void {
    this.#head(major, bytes.length);
    const at = this.#reserve(bytes.length);
    this.#bytes.set(bytes, at);
  }

  #byte(byte: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = byte;
  }

  /** Writes the major type and argument of an item. `argument` is a safe integer of 0 or more. */
  #head(major: number, argument: number): void {
    if (argument < 24) return this.#byte(major | argument);
    if (argument < 2 ** 8) {
      const at = this.#reserve(2);
      this.#view.setUint16(at, ((major | 24) << 8) | argument);
    } else if (argument < 2 ** 16) {
      const at = this.#reserve(3);
      this.#view.setUint8(at, major | 25);
      this.#view.setUint16(at + 1, argument);
    } else if (argument < 2 ** 32) {
      const at = this.#reserve(5);
      this.#view.setUint8(at, major | 26);
      this.#view.setUint32(at + 1, argument);
    } else {
      const at = this.#reserve(9);
      this.#view.setUint8(at, major | 27);
      this.#view.setBigUint64(at + 1, BigInt(argument));
    }
  }

  /** Appends `bytes` uninitialised bytes, growing the buffer if needed. @returns their offset */
  #reserve(bytes: number): number {
    const at = this.#length;
    const needed = at + bytes;
    if (needed > this.#maxBytes) this.#tooLarge(needed);
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(lend(Math.max(needed, 2 * at)));
      grown.set(this.#bytes.subarray(0, at));
      if (this.#bytes !== this.#reusedBytes) giveBack(this.#bytes.buffer);
      this.#bytes = grown;
      this.#view = new DataView(grown.buffer);
    }
    this.#length = needed;
    return at;
  }

  /** Throws `HEARSAY_TOO_LARGE`. Encoding stops at the first byte too many, so the reported size is a lower bound. */
  #tooLarge(bytes: number): never {
    throw new HearsayError('HEARSAY_TOO_LARGE', {
      field: 'data',
      rule: `to take at most ${this.#maxBytes - this.#headroom} bytes`,
      value: `at least ${bytes - this.#headroom} bytes`,
    });
  }

  #refuse(rule: string, value: string): never {
    const field = this.#path.reduce<string>(
      (path, step) => path + (typeof step === 'number' ? `[${step}]` : `.${step.slice(0, SHOWN_KEY_CHARACTERS)}`),
      'data',
    );
    const message = `Expected \`${field}\` ${rule}, got ${value}`;
    throw new HearsayError('HEARSAY_BAD_DATA', { field, rule, message, value });
  }
}

interface Entry {
  readonly key: string;
  readonly utf8: Uint8Array;
  readonly value: unknown;
}

/** Canonical CBOR order, by encoded bytes: shorter keys first, and then by code point. */
function compareEntries(a: Entry, b: Entry): number {
  if (a.utf8.length !== b.utf8.length) return a.utf8.length - b.utf8.length;
  // The loop ends: two keys of one object differ, and at equal length neither is a prefix of the other.
  let i = 0;
  while (a.key.charCodeAt(i) === b.key.charCodeAt(i)) i += 1;
  return a.key.codePointAt(i)! - b.key.codePointAt(i)!;
}
