/** Content addressing for the items of chains, which the keeper and its clients must compute alike. */
import { primitives } from '../../../base/crypto/index.ts';

/** The hash by which keepers and members name an item of a chain: SHA-256, cut to 32 hex digits. */
export function hashOfItem(item: Uint8Array): string {
  return primitives().sha256Hex(item).slice(0, 32);
}
