/**
 * Encrypts each response to a chunk request with a one-time key that the requester has drawn. The cipher is
 * AES-256-GCM, unless one side is a page on plain HTTP, which has no WebCrypto. ChaCha20-Poly1305 is faster there.
 */
import { hasAes, openAes, sealAes } from '#ciphers';
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';

/** The ciphers, by their `form` on the wire. */
const AES = 0;
const CHACHA = 1;

export const KEY_BYTES = 32;
/** The size of the authentication tag, which follows the ciphertext. */
export const TAG_BYTES = 16;
/** Each key encrypts only once, so a fixed nonce is safe. */
const NONCE = new Uint8Array(12);
const NONE = new Uint8Array(0);

/** The cipher that this device requests. */
export function preferredCipher(): number {
  return hasAes() ? AES : CHACHA;
}

/**
 * Encrypts a response.
 * @param preferred the requester's cipher
 * @returns the cipher used, and the ciphertext
 */
export async function seal(
  preferred: number,
  key: Uint8Array,
  bytes: Uint8Array,
): Promise<readonly [number, readonly Uint8Array[]]> {
  if (preferred === AES && hasAes()) return [AES, await sealAes(key, NONCE, bytes)];
  // The ciphertext is copied, since its buffer will be reused before all messages of the transfer are sent.
  return [CHACHA, [primitives().seal(key, NONCE, bytes, NONE).slice()]];
}

/** Decrypts a response. @returns `undefined` if authentication fails */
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
