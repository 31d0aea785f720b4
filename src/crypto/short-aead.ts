/**
 * ChaCha20-Poly1305 (RFC 8439) for short messages. node:crypto makes a native object and several buffers for each
 * message, which takes longer than encrypting a few hundred bytes.
 *
 * No branch and no index depends on a secret. Tests compare each length with OpenSSL.
 */
import { assert } from '../errors.ts';

/** The most bytes of plaintext and associated data together. Longer messages are faster in OpenSSL. */
export const MAX_SHORT_BYTES = 768;
export const TAG_BYTES = 16;
const STREAM_BLOCK_BYTES = 64;
const MAC_BLOCK_BYTES = 16;
/** "expand 32-byte k" */
const CONSTANTS = [0x61707865, 0x3320646e, 0x79622d32, 0x6b206574];
const [KEY_AT, COUNTER_AT, NONCE_AT] = [4, 12, 13];

// All calls are synchronous, so they share this memory.
/** The input of the block function (section 2.3), and its output. */
const state = new Int32Array(16);
const stream = new Int32Array(16);
/** The input of Poly1305 (section 2.8): associated data and text, each padded, then their lengths. */
const memory = new ArrayBuffer(MAX_SHORT_BYTES + 2 * STREAM_BLOCK_BYTES);
const bytes = new Uint8Array(memory);
const view = new DataView(memory);
/** Poly1305's accumulator, in limbs, and the tag in words. */
const sum = new Int32Array(6);
const tag = new Int32Array(4);

/** @param into gets ciphertext and tag, and has exactly their length */
export function sealShort(
  key: Uint8Array,
  nonce: Uint8Array,
  plaintext: Uint8Array,
  associated: Uint8Array,
  into: Uint8Array,
): Uint8Array {
  const { length } = plaintext;
  const at = begin(key, nonce, associated, plaintext);
  encrypt(at, at + length);
  authenticate(associated.length, at, length);
  for (let i = 0; i < tag.length; i += 1) view.setInt32(at + length + 4 * i, tag[i]!, true);
  into.set(new Uint8Array(memory, at, length + TAG_BYTES));
  forgetKey();
  return into;
}

/** @param into gets the plaintext, and has exactly its length @returns `undefined` if the tag does not fit */
export function openShort(
  key: Uint8Array,
  nonce: Uint8Array,
  sealed: Uint8Array,
  associated: Uint8Array,
  into: Uint8Array,
): Uint8Array | undefined {
  const length = sealed.length - TAG_BYTES;
  const at = begin(key, nonce, associated, sealed);
  authenticate(associated.length, at, length);
  let difference = 0;
  for (let i = 0; i < tag.length; i += 1) difference |= tag[i]! ^ wordAt(sealed, length + 4 * i);
  if (difference === 0) encrypt(at, at + length);
  forgetKey();
  if (difference !== 0) return undefined;
  into.set(new Uint8Array(memory, at, length));
  return into;
}

/** @returns where the text begins in `bytes` */
function begin(key: Uint8Array, nonce: Uint8Array, associated: Uint8Array, text: Uint8Array): number {
  assert(key.length === 32 && nonce.length === 12, 'a cipher key has 32 bytes, and a nonce 12');
  for (let i = 0; i < KEY_AT; i += 1) state[i] = CONSTANTS[i]!;
  for (let i = KEY_AT; i < COUNTER_AT; i += 1) state[i] = wordAt(key, 4 * (i - KEY_AT));
  for (let i = NONCE_AT; i < state.length; i += 1) state[i] = wordAt(nonce, 4 * (i - NONCE_AT));
  if (associated.length > 0) bytes.set(associated);
  const at = pad(associated.length);
  bytes.set(text, at);
  return at;
}

function forgetKey(): void {
  for (let i = 0; i < state.length; i += 1) state[i] = stream[i] = 0;
}

/** Fills the last block before `end` with zeros. @returns where the next one begins */
function pad(end: number): number {
  let at = end;
  for (; at % MAC_BLOCK_BYTES !== 0; at += 1) bytes[at] = 0;
  return at;
}

/** Section 2.4, in place. Also changes the rest of the last block. */
function encrypt(from: number, end: number): void {
  for (let at = from, counter = 1; at < end; counter += 1) {
    block(counter);
    for (let i = 0; i < stream.length; i += 1, at += 4) view.setInt32(at, view.getInt32(at, true) ^ stream[i]!, true);
  }
}

/** Section 2.3. The state stays in variables, which is three times as fast as an array. */
// prettier-ignore
function block(counter: number): void {
  state[COUNTER_AT] = counter;
  let a0 = state[0]!, a1 = state[1]!, a2 = state[2]!, a3 = state[3]!;
  let b0 = state[4]!, b1 = state[5]!, b2 = state[6]!, b3 = state[7]!;
  let c0 = state[8]!, c1 = state[9]!, c2 = state[10]!, c3 = state[11]!;
  let d0 = state[12]!, d1 = state[13]!, d2 = state[14]!, d3 = state[15]!;
  for (let round = 0; round < 20; round += 2) {
    // Columns. Two lines are a quarter round.
    a0 = (a0 + b0) | 0; d0 = rotate(d0 ^ a0, 16); c0 = (c0 + d0) | 0; b0 = rotate(b0 ^ c0, 12);
    a0 = (a0 + b0) | 0; d0 = rotate(d0 ^ a0, 8);  c0 = (c0 + d0) | 0; b0 = rotate(b0 ^ c0, 7);
    a1 = (a1 + b1) | 0; d1 = rotate(d1 ^ a1, 16); c1 = (c1 + d1) | 0; b1 = rotate(b1 ^ c1, 12);
    a1 = (a1 + b1) | 0; d1 = rotate(d1 ^ a1, 8);  c1 = (c1 + d1) | 0; b1 = rotate(b1 ^ c1, 7);
    a2 = (a2 + b2) | 0; d2 = rotate(d2 ^ a2, 16); c2 = (c2 + d2) | 0; b2 = rotate(b2 ^ c2, 12);
    a2 = (a2 + b2) | 0; d2 = rotate(d2 ^ a2, 8);  c2 = (c2 + d2) | 0; b2 = rotate(b2 ^ c2, 7);
    a3 = (a3 + b3) | 0; d3 = rotate(d3 ^ a3, 16); c3 = (c3 + d3) | 0; b3 = rotate(b3 ^ c3, 12);
    a3 = (a3 + b3) | 0; d3 = rotate(d3 ^ a3, 8);  c3 = (c3 + d3) | 0; b3 = rotate(b3 ^ c3, 7);
    // Diagonals.
    a0 = (a0 + b1) | 0; d3 = rotate(d3 ^ a0, 16); c2 = (c2 + d3) | 0; b1 = rotate(b1 ^ c2, 12);
    a0 = (a0 + b1) | 0; d3 = rotate(d3 ^ a0, 8);  c2 = (c2 + d3) | 0; b1 = rotate(b1 ^ c2, 7);
    a1 = (a1 + b2) | 0; d0 = rotate(d0 ^ a1, 16); c3 = (c3 + d0) | 0; b2 = rotate(b2 ^ c3, 12);
    a1 = (a1 + b2) | 0; d0 = rotate(d0 ^ a1, 8);  c3 = (c3 + d0) | 0; b2 = rotate(b2 ^ c3, 7);
    a2 = (a2 + b3) | 0; d1 = rotate(d1 ^ a2, 16); c0 = (c0 + d1) | 0; b3 = rotate(b3 ^ c0, 12);
    a2 = (a2 + b3) | 0; d1 = rotate(d1 ^ a2, 8);  c0 = (c0 + d1) | 0; b3 = rotate(b3 ^ c0, 7);
    a3 = (a3 + b0) | 0; d2 = rotate(d2 ^ a3, 16); c1 = (c1 + d2) | 0; b0 = rotate(b0 ^ c1, 12);
    a3 = (a3 + b0) | 0; d2 = rotate(d2 ^ a3, 8);  c1 = (c1 + d2) | 0; b0 = rotate(b0 ^ c1, 7);
  }
  stream[0] = a0; stream[1] = a1; stream[2] = a2; stream[3] = a3;
  stream[4] = b0; stream[5] = b1; stream[6] = b2; stream[7] = b3;
  stream[8] = c0; stream[9] = c1; stream[10] = c2; stream[11] = c3;
  stream[12] = d0; stream[13] = d1; stream[14] = d2; stream[15] = d3;
  for (let i = 0; i < stream.length; i += 1) stream[i] = stream[i]! + state[i]!;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> -bits);
}

/** Section 2.8: computes `tag` for the ciphertext at `at`. Overwrites what follows the ciphertext. */
function authenticate(associatedLength: number, at: number, length: number): void {
  const end = pad(at + length);
  view.setUint32(end, associatedLength, true);
  view.setUint32(end + 4, 0);
  view.setUint32(end + 8, length, true);
  view.setUint32(end + 12, 0);
  block(0);
  poly1305(stream, view, end + MAC_BLOCK_BYTES, tag);
}

/** Numbers modulo 2^130 - 5 have six limbs of 22 bits. */
const LIMB: number = 2 ** 22;
const MASK: number = LIMB - 1;
/** 2^132 modulo 2^130 - 5: the worth of a carry out of the last limb. */
const WRAP = 20;

/**
 * Section 2.5, for whole blocks. Limbs are doubles: those of `r` are below 2^22 and those of `h` below 2^23 + 2^13, so
 * each sum of products is below 101 * 2^46, which is less than 2^53 and exact.
 * @param key eight words @param into gets four words @internal
 */
// prettier-ignore
export function poly1305(key: Int32Array, message: DataView, end: number, into: Int32Array): void {
  const k0 = key[0]! & 0x0fffffff, k1 = key[1]! & 0x0ffffffc, k2 = key[2]! & 0x0ffffffc, k3 = key[3]! & 0x0ffffffc;
  const r0 = k0 & MASK, r1 = ((k0 >>> 22) | (k1 << 10)) & MASK, r2 = ((k1 >>> 12) | (k2 << 20)) & MASK;
  const r3 = (k2 >>> 2) & MASK, r4 = ((k2 >>> 24) | (k3 << 8)) & MASK, r5 = k3 >>> 14;
  const w1 = WRAP * r1, w2 = WRAP * r2, w3 = WRAP * r3, w4 = WRAP * r4, w5 = WRAP * r5;
  let h0 = 0, h1 = 0, h2 = 0, h3 = 0, h4 = 0, h5 = 0;
  for (let at = 0; at < end; at += MAC_BLOCK_BYTES) {
    const m0 = message.getInt32(at, true), m1 = message.getInt32(at + 4, true);
    const m2 = message.getInt32(at + 8, true), m3 = message.getInt32(at + 12, true);
    h0 += m0 & MASK;
    h1 += ((m0 >>> 22) | (m1 << 10)) & MASK;
    h2 += ((m1 >>> 12) | (m2 << 20)) & MASK;
    h3 += (m2 >>> 2) & MASK;
    h4 += ((m2 >>> 24) | (m3 << 8)) & MASK;
    h5 += (m3 >>> 14) | (1 << 18);
    const p0 = h0 * r0 + h1 * w5 + h2 * w4 + h3 * w3 + h4 * w2 + h5 * w1,      c0 = Math.floor(p0 / LIMB);
    const p1 = h0 * r1 + h1 * r0 + h2 * w5 + h3 * w4 + h4 * w3 + h5 * w2 + c0, c1 = Math.floor(p1 / LIMB);
    const p2 = h0 * r2 + h1 * r1 + h2 * r0 + h3 * w5 + h4 * w4 + h5 * w3 + c1, c2 = Math.floor(p2 / LIMB);
    const p3 = h0 * r3 + h1 * r2 + h2 * r1 + h3 * r0 + h4 * w5 + h5 * w4 + c2, c3 = Math.floor(p3 / LIMB);
    const p4 = h0 * r4 + h1 * r3 + h2 * r2 + h3 * r1 + h4 * r0 + h5 * w5 + c3, c4 = Math.floor(p4 / LIMB);
    const p5 = h0 * r5 + h1 * r4 + h2 * r3 + h3 * r2 + h4 * r1 + h5 * r0 + c4, c5 = Math.floor(p5 / LIMB);
    const low = p0 - c0 * LIMB + c5 * WRAP, carry = Math.floor(low / LIMB);
    h0 = low - carry * LIMB; h1 = p1 - c1 * LIMB + carry; h2 = p2 - c2 * LIMB;
    h3 = p3 - c3 * LIMB; h4 = p4 - c4 * LIMB; h5 = p5 - c5 * LIMB;
  }
  sum[0] = h0; sum[1] = h1; sum[2] = h2; sum[3] = h3; sum[4] = h4; sum[5] = h5;
  finish(key, into);
}

/** Reduces `sum` fully, and adds the second half of the key to its low 128 bits. */
function finish(key: Int32Array, into: Int32Array): void {
  // Each 2^130 is worth 5. Afterwards the sum is less than twice the modulus.
  const excess = sum[5]! >>> 20;
  sum[5] = sum[5]! & (MASK >>> 2);
  addToSum(5 * excess);
  // It has reached the modulus if 5 more reach 2^130. Then subtracting the modulus adds 5 to the low bits.
  let carry = 5;
  for (let i = 0; i < 5; i += 1) carry = (sum[i]! + carry) >>> 22;
  addToSum(5 * ((sum[5] + carry) >>> 20));
  into[0] = sum[0]! | (sum[1]! << 22);
  into[1] = (sum[1]! >>> 10) | (sum[2]! << 12);
  into[2] = (sum[2]! >>> 20) | (sum[3]! << 2) | (sum[4]! << 24);
  into[3] = (sum[4]! >>> 8) | (sum[5] << 14);
  for (let i = 0, high = 0; i < 4; i += 1) {
    // In halves, so that no number leaves the small integers.
    const low = (into[i]! & 0xffff) + (key[4 + i]! & 0xffff) + (high >>> 16);
    high = (into[i]! >>> 16) + (key[4 + i]! >>> 16) + (low >>> 16);
    into[i] = (low & 0xffff) | (high << 16);
  }
}

/** Also carries from limb to limb. The last limb keeps its excess. */
function addToSum(small: number): void {
  let carry = small;
  for (let i = 0; i < 5; i += 1) {
    carry += sum[i]!;
    sum[i] = carry & MASK;
    carry >>>= 22;
  }
  sum[5] = sum[5]! + carry;
}

function wordAt(from: Uint8Array, at: number): number {
  return from[at]! | (from[at + 1]! << 8) | (from[at + 2]! << 16) | (from[at + 3]! << 24);
}
