/**
 * A direct-mapped cache of decoded UTF-8 strings. Without it, decoding and checking a mark of ten bytes takes longer
 * than parsing the rest of a rumor. Sans-I/O.
 */

/** The number of slots, a power of two. Our choice: several times the marks and keys of a typical app. */
const SLOTS = 64;
const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/**
 * Decodes short strings, and caches the last string that hashed to each slot. A peer that provokes collisions only
 * causes misses.
 */
export class Utf8DecodeCache {
  readonly #decode: (utf8: Uint8Array) => string | undefined;
  readonly #known: ({ readonly utf8: Uint8Array; readonly text: string } | undefined)[] = new Array<undefined>(
    SLOTS,
  ).fill(undefined);

  /** @param decode Returns the text, or `undefined` if the bytes are not a text. Must not throw. */
  constructor(decode: (utf8: Uint8Array) => string | undefined) {
    this.#decode = decode;
  }

  /** Decodes `length` bytes at offset `at`, which must be within `bytes`. */
  read(bytes: Uint8Array, at: number, length: number): string | undefined {
    const slot = slotOf(bytes, at, length);
    const known = this.#known[slot];
    if (known !== undefined && known.utf8.length === length && isAt(known.utf8, bytes, at)) return known.text;
    const utf8 = new Uint8Array(length);
    for (let i = 0; i < length; i += 1) utf8[i] = bytes[at + i]!;
    const text = this.#decode(utf8);
    if (text !== undefined) this.#known[slot] = { utf8, text };
    return text;
  }
}

/** The index in the cache for these bytes, from their FNV-1a hash. */
function slotOf(bytes: Uint8Array, at: number, length: number): number {
  let key = FNV_OFFSET;
  for (let i = at; i < at + length; i += 1) key = Math.imul(key ^ bytes[i]!, FNV_PRIME);
  return (key ^ (key >>> 15)) & (SLOTS - 1);
}

/** Whether `bytes` contains `part` at offset `at`. */
export function isAt(part: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < part.length; i += 1) if (part[i] !== bytes[at + i]) return false;
  return true;
}
