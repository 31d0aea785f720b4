/**
 * Encrypts each response to a chunk request with a one-time key that the requester has drawn. The cipher is
 * AES-256-GCM, unless one side is a page on plain HTTP, which has no WebCrypto. ChaCha20-Poly1305 is faster there.
 */
import { hasAes, openAes, sealAes } from '#ciphers';
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';

/**
 * The wire codes of the two ciphers for file transfer, AES-256-GCM and ChaCha20-Poly1305. A request for a file chunk
 * and its response each name a cipher by this code, in their `form` field.
 */
const AES = 0;
const CHACHA = 1;

export const KEY_BYTES = 32;
/** The size of the authentication tag, which follows the ciphertext. */
export const TAG_BYTES = 16;
/** Each key encrypts only once, so a fixed nonce is safe. */
const NONCE = new Uint8Array(12);
const NONE = new Uint8Array(0);

/**
 * The number that identifies the cipher with which this device asks other members to encrypt file chunks for it:
 * AES-256-GCM if the platform has it, and otherwise ChaCha20-Poly1305.
 */
export function preferredCipher(): number {
  return hasAes() ? AES : CHACHA;
}

/**
 * Encrypts the bytes of a file that another member has requested from this device.
 * @param preferred the number that identifies the cipher which that member asked for. If this platform lacks that
 *   cipher, ChaCha20-Poly1305 is used
 * @returns the number of the cipher that was used, and the ciphertext in one or more pieces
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
  // A browser page served over plain HTTP has no WebCrypto, and so no AES. It never asks for an AES-encrypted response,
  // and if one arrives anyway, this function returns `undefined`.
  if (form === AES && hasAes()) return openAes(key, NONCE, pieces);
  const bytes = form === CHACHA ? primitives().open(key, NONCE, concat(pieces), NONE) : undefined;
  return bytes && [bytes];
}
