/**
 * Peer ids and rumor ids, and their hex encoding. Ids are branded strings, so that the compiler tells them from other
 * text. Sans-I/O.
 */
import { HearsayError } from './errors.ts';

declare const brand: unique symbol;
type Branded<Name extends string> = string & { readonly [brand]: Name };

/**
 * The id of a peer: its Ed25519 public key, as 64 lower-case hex digits. Make one from text with `peerId`.
 * @category Basics
 */
export type PeerId = Branded<'PeerId'>;

/**
 * The id of a rumor: SHA-256 over domain tag, topic, mark and payload bytes, as 64 lower-case hex digits.
 * @category Basics
 */
export type RumorId = Branded<'RumorId'>;

/** The length of a peer id or a rumor id, in bytes. */
export const ID_BYTES = 32;
/** Frames, rumor logs and the journal identify a rumor by the first half of its id. */
export const HALF_ID_BYTES = 16;
/** The largest value of `limits.maxSeen`: this many rumor ids in the seen-set fill a typed array of 2 GiB. */
export const MAX_SEEN_IDS: number = 2 ** 27;
const ID_DIGITS: number = 2 * ID_BYTES;
const DIGITS = '0123456789abcdef';

// The last valid peer id and rumor id. An event repeats them, and comparing is cheaper than checking 64 digits.
let lastPeer: string | undefined;
let lastRumor: string | undefined;

/** Whether `value` has the form of a peer id. Does not check that it is a valid Ed25519 public key. @category Basics */
export function isPeerId(value: unknown): value is PeerId {
  if (typeof value !== 'string') return false;
  if (value === lastPeer) return true;
  if (!isHex(value)) return false;
  lastPeer = value;
  return true;
}

/** Whether `value` has the form of a rumor id. */
export function isRumorId(value: unknown): value is RumorId {
  if (typeof value !== 'string') return false;
  if (value === lastRumor) return true;
  if (!isHex(value)) return false;
  lastRumor = value;
  return true;
}

/** Brands a locally computed hash of 64 lower-case hex digits as a rumor id, without validating it. */
export function uncheckedRumorId(hash: string): RumorId {
  lastRumor = hash;
  return hash as RumorId;
}

/**
 * Reads a peer id that a person typed. Accepts upper case, and white space around it.
 * @throws HearsayError `HEARSAY_BAD_PEER_ID` unless it is 64 hex digits
 * @category Basics
 */
export function peerId(value: string): PeerId {
  const lower = typeof value === 'string' ? value.trim().toLowerCase() : value;
  if (isPeerId(lower)) return lower;
  throw new HearsayError('HEARSAY_BAD_PEER_ID', { field: 'peer', rule: 'to be 64 hex digits', value });
}

/** Decodes the first `count` bytes of lower-case hex into `into`, at offset `at`. By default, a whole id. */
export function writeHex(hex: string, into: Uint8Array, at: number, count: number = ID_BYTES): void {
  for (let i = 0; i < count; i += 1) into[at + i] = byteOf(hex, i);
}

/** The most bytes per call of `String.fromCharCode`: each digit is an argument, and too many overflow the stack. */
const MAX_HEX_BYTES = 1_024;

/** Encodes `count` bytes at offset `at` as lower-case hex. By default, a whole id. */
export function readHex(bytes: Uint8Array, at: number, count: number = ID_BYTES): string {
  if (count > MAX_HEX_BYTES)
    return readHex(bytes, at, count >> 1) + readHex(bytes, at + (count >> 1), count - (count >> 1));
  // Concatenation would build a rope in V8, whose pieces stay in memory as long as the string.
  const codes = new Array<number>(2 * count);
  for (let i = 0; i < count; i += 1) {
    codes[2 * i] = DIGITS.charCodeAt(bytes[at + i]! >>> 4);
    codes[2 * i + 1] = DIGITS.charCodeAt(bytes[at + i]! & 15);
  }
  return String.fromCharCode.apply(undefined, codes);
}

/** Whether the 16 bytes at offset `at` equal the first half of `id`. */
export function isHalfOf(id: RumorId, bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < HALF_ID_BYTES; i += 1) if (byteOf(id, i) !== bytes[at + i]) return false;
  return true;
}

function byteOf(hex: string, i: number): number {
  return (hexDigit(hex.charCodeAt(2 * i)) << 4) | hexDigit(hex.charCodeAt(2 * i + 1));
}

/** The value of a lower-case hex digit. Branchless, since a mispredicted branch doubles the time (measured). */
export function hexDigit(code: number): number {
  return (code & 15) + 9 * (code >>> 6);
}

/** Whether `value` is 64 lower-case hex digits. Branchless: 110 ns, against 410 with branches and 730 for a regex. */
function isHex(value: string): boolean {
  if (value.length !== ID_DIGITS) return false;
  let faults = 0;
  for (let i = 0; i < ID_DIGITS; i += 1) {
    const code = value.charCodeAt(i);
    // The left side is negative outside 0 to 9, the right side outside a to f.
    faults |= ((code - 0x30) | (0x39 - code)) & ((code - 0x61) | (0x66 - code));
  }
  return faults >= 0;
}
