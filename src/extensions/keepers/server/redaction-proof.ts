/**
 * Lets a keeper check which device uploaded an item, without storing anything extra. The item's encryption nonce is a
 * hash of that device's id and a secret value, the salt. To replace the item, the device reveals the salt, and the
 * keeper recomputes the nonce.
 */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import type { Replacement } from '../wire.ts';

const NONCE_BYTES = 12;

/** An item's nonce, which commits to its uploader. `salt` has 32 hex digits, and is secret until a replacement. */
export function nonceOf(uploader: PeerId, salt: string): Uint8Array {
  const text = new TextEncoder().encode(`hearsay/1 keeper uploader\0${uploader}${salt}`);
  return primitives().sha256(text).slice(0, NONCE_BYTES);
}

export function isUploadedBy(item: Uint8Array, uploader: PeerId, salt: string): boolean {
  return nonceOf(uploader, salt).every((byte, i) => byte === item[i]);
}

/** Only its uploader may overwrite an item. The length must stay, so no quota changes. */
export function refusalOfReplacement(stored: unknown, src: PeerId, { salt, item }: Replacement): string | undefined {
  if (!isBytes(stored) || !isUploadedBy(stored, src, salt)) return 'not-yours';
  return item.length === stored.length ? undefined : 'bad-form';
}
