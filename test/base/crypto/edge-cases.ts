/** Builds the Ed25519 signatures on which implementations differ. */
import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { littleEndian } from '../../../src/base/crypto/weak-keys.ts';
import { fromHex } from '../../support/vectors.ts';

const { Point } = ed25519;
const ORDER = Point.CURVE().n;

/** A point of order 8. It generates all eight points whose order divides 8. */
const TORSION = Point.fromHex('26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05', true);
export const SMALL_ORDER: readonly ed25519.Point[] = Array.from({ length: 8 }, (_, times) =>
  TORSION.multiply(BigInt(times), false),
);

export function encode(number: bigint): Uint8Array {
  return fromHex(number.toString(16).padStart(64, '0')).reverse();
}

/** Signs with the scalar 7 and any R and public key, even if they do not belong together. */
export function forge(r: Uint8Array, nonceScalar: bigint, publicKey: Uint8Array, message: Uint8Array): Uint8Array {
  const k = littleEndian(sha512(ed25519.etc.concatBytes(r, publicKey, message))) % ORDER;
  return ed25519.etc.concatBytes(r, encode((nonceScalar + k * 7n) % ORDER));
}
