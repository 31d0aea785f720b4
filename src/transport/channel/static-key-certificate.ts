/**
 * Certificates that bind a Noise static key to an Ed25519 identity, for a week at most. The caller supplies the time.
 * The identity signs the static key and never a conversation, so conversations are deniable.
 *
 * Layout, in bytes: identity key 32 · X25519 key 32 · not before 8 · not after 8 · signature 64. Times are milliseconds
 * since 1970, big-endian. The signature is over the domain tag and the first 80 bytes.
 */
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { peerIdOf, verify, type Identity } from '../identity.ts';

export const CERTIFICATE_BYTES = 144;

/**
 * How long a certificate is valid, and the longest that we accept: 7 days. It limits the use of a stolen static key.
 */
export const CERTIFICATE_VALIDITY_MS: number = 7 * 24 * 60 * 60 * 1000;

/** The clock skew between two peers that the check of a certificate's validity period tolerates: 24 hours. */
export const CLOCK_TOLERANCE_MS: number = 24 * 60 * 60 * 1000;

const DOMAIN_TAG = new TextEncoder().encode('hearsay/1 noise-static');
const KEY_BYTES = 32;
const NOT_BEFORE = 64;
const NOT_AFTER = 72;
const SIGNED_BYTES = 80;

/** The contents of a certificate, or why we refuse it. */
export type CertificateVerdict =
  | { readonly ok: true; readonly peer: PeerId; readonly notAfterMs: number }
  /** The signature is valid, but the validity period misses the local clock by more than the tolerance. */
  | {
      readonly ok: false;
      readonly reason: 'clock-skew';
      readonly nowMs: number;
      readonly notBeforeMs: number;
      readonly notAfterMs: number;
    }
  | { readonly ok: false; readonly reason: 'bad-signature' | 'key-mismatch' | 'malformed' | 'too-long' };

/**
 * Signs our own static key, valid from `nowMs` for {@link CERTIFICATE_VALIDITY_MS}.
 * @param staticPublic X25519, 32 bytes
 * @param nowMs a whole number
 */
export function issueCertificate(identity: Identity, staticPublic: Uint8Array, nowMs: number): Uint8Array {
  assert(staticPublic.length === KEY_BYTES, 'a static key has 32 bytes');
  const bytes = new Uint8Array(CERTIFICATE_BYTES);
  const view = new DataView(bytes.buffer);
  bytes.set(identity.publicKey, 0);
  bytes.set(staticPublic, KEY_BYTES);
  view.setBigUint64(NOT_BEFORE, BigInt(nowMs));
  view.setBigUint64(NOT_AFTER, BigInt(nowMs + CERTIFICATE_VALIDITY_MS));
  bytes.set(identity.sign(signedPart(bytes)), SIGNED_BYTES);
  return bytes;
}

/**
 * Checks a peer's certificate. Never throws for bad bytes.
 * @param remoteStatic the static key from the handshake, which the certificate must name
 */
export function verifyCertificate(bytes: Uint8Array, remoteStatic: Uint8Array, nowMs: number): CertificateVerdict {
  if (bytes.length !== CERTIFICATE_BYTES) return { ok: false, reason: 'malformed' };
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const notBeforeMs = Number(view.getBigUint64(NOT_BEFORE));
  const notAfterMs = Number(view.getBigUint64(NOT_AFTER));
  if (!Number.isSafeInteger(notBeforeMs) || !Number.isSafeInteger(notAfterMs) || notAfterMs < notBeforeMs)
    return { ok: false, reason: 'malformed' };
  if (!primitives().isSame(remoteStatic, bytes.subarray(KEY_BYTES, NOT_BEFORE)))
    return { ok: false, reason: 'key-mismatch' };
  if (notAfterMs - notBeforeMs > CERTIFICATE_VALIDITY_MS) return { ok: false, reason: 'too-long' };
  const peer = peerIdOf(bytes.subarray(0, KEY_BYTES));
  if (!verify(peer, signedPart(bytes), bytes.subarray(SIGNED_BYTES))) return { ok: false, reason: 'bad-signature' };
  // The clock check comes last, so that only the holder of a valid certificate learns this node's time.
  if (nowMs < notBeforeMs - CLOCK_TOLERANCE_MS || nowMs > notAfterMs + CLOCK_TOLERANCE_MS) {
    return { ok: false, reason: 'clock-skew', nowMs, notBeforeMs, notAfterMs };
  }
  return { ok: true, peer, notAfterMs };
}

function signedPart(bytes: Uint8Array): Uint8Array {
  return concat([DOMAIN_TAG, bytes.subarray(0, SIGNED_BYTES)]);
}
