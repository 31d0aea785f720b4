/**
 * Lets a keeper check which device uploaded an item, without storing anything extra. The item's encryption nonce is a
 * hash of that device's id and a secret value, the salt. To replace the item, the device reveals the salt, and the
 * keeper recomputes the nonce.
 */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';

const NONCE_BYTES = 12;

/**
 * Derives the encryption nonce of an item at a keeper, as a hash that commits to the uploader's id.
 * @param salt 32 hex digits, which the uploader keeps secret until it must prove that it uploaded the item
 */
export function nonceOf(uploader: PeerId, salt: string): Uint8Array {
  const text = new TextEncoder().encode(`hearsay/1 keeper uploader\0${uploader}${salt}`);
  return primitives().sha256(text).slice(0, NONCE_BYTES);
}

export function isUploadedBy(item: Uint8Array, uploader: PeerId, salt: string): boolean {
  return nonceOf(uploader, salt).every((byte, i) => byte === item[i]);
}
