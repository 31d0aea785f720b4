/**
 * Ties an item to the device that uploaded it, without any state at the keeper. The item's nonce is a commitment to
 * that device's id, and the device opens it with a salt when it wants to replace the item.
 */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';

const NONCE_BYTES = 12;

/** The nonce that commits to an uploader. @param salt 32 hex digits */
export function nonceOf(uploader: PeerId, salt: string): Uint8Array {
  const text = new TextEncoder().encode(`hearsay/1 keeper uploader\0${uploader}${salt}`);
  return primitives().sha256(text).slice(0, NONCE_BYTES);
}

export function isUploadedBy(item: Uint8Array, uploader: PeerId, salt: string): boolean {
  return nonceOf(uploader, salt).every((byte, i) => byte === item[i]);
}
