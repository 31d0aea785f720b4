/**
 * Takes the place of `#primitives`. Random bytes come from the seed. Signatures, key agreement and encryption are
 * cheap imitations: a wrong key, nonce or byte fails as it does with the real ones, but anybody who reads this file can
 * forge them, which no simulated node tries. `REAL_CRYPTO=1` keeps the real ones, except for scrypt.
 */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { makePrimitives as makeReal } from '../../../src/base/crypto/node.ts';
import type { Primitives } from '../../../src/base/crypto/primitives.ts';
import { mix32 } from '../../../src/base/random.ts';
import { machine } from './machine.ts';

const TAG_BYTES = 16;
const SIGNATURE_BYTES = 64;
const BLOCK_BYTES = 64;

/** By way of a text, which takes a third of the time: the buffers of `hash` have memory of their own. */
const sha256 = (data: Uint8Array): Buffer => Buffer.from(hash('sha256', data, 'binary'), 'binary');
const digest = (...parts: readonly Uint8Array[]): Buffer => sha256(Buffer.concat(parts));

/** RFC 2104, without the native object of `createHmac`, which the garbage collector has to finalise. */
function hmacSha256(key: Uint8Array, data: Uint8Array): Buffer {
  const short = key.length > BLOCK_BYTES ? sha256(key) : key;
  const padded = (pad: number): Buffer => {
    const block = Buffer.allocUnsafe(BLOCK_BYTES).fill(pad);
    for (let i = 0; i < short.length; i += 1) block[i] = short[i]! ^ pad;
    return block;
  };
  return digest(padded(0x5c), digest(padded(0x36), data));
}

export function makePrimitives(): Primitives {
  const inner = { ...makeReal(), ...(process.env['REAL_CRYPTO'] !== '1' && imitations()) };
  return {
    ...inner,
    seal(key, nonce, plaintext, associated) {
      machine.onSeal(fold(key, 1), plaintext);
      return inner.seal(key, nonce, plaintext, associated);
    },
    ed25519Verify: (...given) => ((machine.signatureChecks += 1), inner.ed25519Verify(...given)),
    randomBytes: (length) => machine.fill(Buffer.alloc(length)),
    scrypt: (password, salt) => Promise.resolve(digest(password, salt)),
  };
}

function imitations(): Partial<Primitives> {
  const known = new WeakMap<Uint8Array, Uint8Array>();
  const publicKey = (secret: Uint8Array): Uint8Array =>
    known.get(secret) ?? known.set(secret, digest(secret)).get(secret)!;
  const signature = (key: Uint8Array, message: Uint8Array): Buffer =>
    stretch(fold(message, fold(key, 1)), crc32(message), Buffer.allocUnsafe(SIGNATURE_BYTES));
  return {
    sha256,
    hmacSha256,
    ed25519PublicKey: (seed) => digest(seed),
    ed25519Sign: (seed, message) => signature(publicKey(seed), message),
    ed25519Verify: (key, message, given) => signature(key, message).equals(given),
    x25519PublicKey: (secret) => digest(secret),
    x25519: (secret, theirs) => digest(...[digest(secret), theirs].sort(Buffer.compare)),
    seal(key, nonce, plaintext, associated) {
      const [secret, sealed] = [fold(nonce, fold(key, 1)), Buffer.allocUnsafe(plaintext.length + TAG_BYTES)];
      mask(secret, plaintext, sealed);
      stretch(fold(associated, secret), crc32(plaintext), sealed.subarray(plaintext.length));
      return sealed;
    },
    open(key, nonce, sealed, associated) {
      if (sealed.length < TAG_BYTES) return undefined;
      const [secret, plaintext] = [fold(nonce, fold(key, 1)), Buffer.allocUnsafe(sealed.length - TAG_BYTES)];
      mask(secret, sealed.subarray(0, plaintext.length), plaintext);
      const tag = stretch(fold(associated, secret), crc32(plaintext), Buffer.allocUnsafe(TAG_BYTES));
      return tag.equals(sealed.subarray(plaintext.length)) ? plaintext : undefined;
    },
  };
}

/** FNV-1a, from a given state. */
function fold(bytes: Uint8Array, state: number): number {
  let folded = state;
  for (let i = 0; i < bytes.length; i += 1) folded = Math.imul(folded ^ bytes[i]!, 0x01000193);
  return folded;
}

/** Fills bytes with a stream that depends on all bits of two numbers. */
function stretch(a: number, b: number, into: Buffer): Buffer {
  for (let at = 0; at < into.length; at += 4) into.writeUInt32LE(mix32(mix32(a + at) ^ b), at);
  return into;
}

/** Changes every byte, so that no checker finds a message in what is sealed. */
function mask(secret: number, from: Uint8Array, into: Uint8Array): void {
  const byte = (mix32(secret) & 0xff) | 0x80;
  for (let i = 0; i < from.length; i += 1) into[i] = from[i]! ^ byte;
}

/** Whether these bytes have a text under any mask, so that somebody with the right key would read it. */
export function unmasked(bytes: Uint8Array, text: string): boolean {
  for (let at = 0; at + text.length <= bytes.length; at += 1) {
    const byte = bytes[at]! ^ text.charCodeAt(0);
    let length = 1;
    while (length < text.length && (bytes[at + length]! ^ byte) === text.charCodeAt(length)) length += 1;
    if (length === text.length) return true;
  }
  return false;
}
