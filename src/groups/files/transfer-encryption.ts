/**
 * Seals and opens parcels, each with a key of its own that the asker made. The asker and the giver use AES-256-GCM,
 * unless one of them is a page on http, whose browser gives it no cipher. ChaCha20-Poly1305 is faster there.
 */
import { hasAes, openAes, sealAes } from '#ciphers';
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';

/** Forms of a parcel. */
const AES = 0;
const CHACHA = 1;

export const KEY_BYTES = 32;
/** Follows the content. */
export const TAG_BYTES = 16;
/** Each key seals once. */
const NONCE = new Uint8Array(12);
const NONE = new Uint8Array(0);

/** The form in which we like to get parcels. */
export function preferredCipher(): number {
  return hasAes() ? AES : CHACHA;
}

/** @param wish of the asker @returns the form, and the sealed bytes */
export async function seal(
  preferred: number,
  key: Uint8Array,
  bytes: Uint8Array,
): Promise<readonly [number, readonly Uint8Array[]]> {
  if (preferred === AES && hasAes()) return [AES, await sealAes(key, NONCE, bytes)];
  // A copy, since the sealed bytes are lent, and leave in several messages.
  return [CHACHA, [primitives().seal(key, NONCE, bytes, NONE).slice()]];
}

/** @returns `undefined` if somebody else has sealed them */
export async function open(
  form: number,
  key: Uint8Array,
  pieces: readonly Uint8Array[],
): Promise<readonly Uint8Array[] | undefined> {
  // A page on http never asks for AES.
  if (form === AES && hasAes()) return openAes(key, NONCE, pieces);
  const bytes = form === CHACHA ? primitives().open(key, NONCE, concat(pieces), NONE) : undefined;
  return bytes && [bytes];
}
