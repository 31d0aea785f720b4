import { primitives } from '../../../base/crypto/index.ts';

/** Names an item by its hash: 32 hex digits. */
export function hashOfItem(item: Uint8Array): string {
  return primitives().sha256Hex(item).slice(0, 32);
}
