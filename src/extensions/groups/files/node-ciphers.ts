/**
 * SHA-256 and AES-256-GCM for file transfers in Node. They run on the main thread: a chunk of a file takes half a
 * millisecond, which is not worth handing to another thread.
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';

const AES = 'aes-256-gcm';
const TAG_BYTES = 16;

/** SHA-256 of the pieces as if joined. */
export function hash(pieces: readonly Uint8Array[]): Promise<Uint8Array> {
  const sum = createHash('sha256');
  for (const piece of pieces) sum.update(piece);
  return Promise.resolve(sum.digest());
}

export function hasAes(): boolean {
  return true;
}

/** Encrypts with AES-256-GCM. @returns the ciphertext, and the authentication tag */
export function sealAes(key: Uint8Array, nonce: Uint8Array, bytes: Uint8Array): Promise<readonly Uint8Array[]> {
  const cipher = createCipheriv(AES, key, nonce);
  const sealed = cipher.update(bytes);
  cipher.final(); // Returns nothing, because a stream cipher holds nothing back.
  return Promise.resolve([sealed, cipher.getAuthTag()]);
}

/** Decrypts with AES-256-GCM. @returns the plaintext in pieces, or `undefined` if authentication fails */
export function openAes(
  key: Uint8Array,
  nonce: Uint8Array,
  pieces: readonly Uint8Array[],
): Promise<readonly Uint8Array[] | undefined> {
  let left = pieces.reduce((sum, { length }) => sum + length, 0) - TAG_BYTES;
  if (left < 0) return Promise.resolve(undefined);
  const decipher = createDecipheriv(AES, key, nonce);
  const [opened, tag]: [Uint8Array[], Uint8Array[]] = [[], []];
  // The sender may have split the transfer anywhere, also within the tag.
  for (const piece of pieces) {
    opened.push(decipher.update(piece.subarray(0, left)));
    tag.push(piece.subarray(left));
    left = Math.max(0, left - piece.length);
  }
  decipher.setAuthTag(Buffer.concat(tag));
  try {
    decipher.final();
  } catch {
    return Promise.resolve(undefined);
  }
  return Promise.resolve(opened.filter(({ length }) => length > 0));
}
