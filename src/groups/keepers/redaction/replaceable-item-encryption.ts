/**
 * Encrypts the items that this device uploads to a keeper, and recognises them when they are read back. An item's nonce
 * is a hash of this device's id and a secret salt. By revealing the salt, this device can later prove that it uploaded
 * the item, which the keeper requires before it lets a device replace an item. `proof-of-right-to-redact.ts` has the
 * keeper's check.
 */
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { hashOfItem } from '../server/item-hash.ts';
import { isUploadedBy, nonceOf } from '../server/proof-of-right-to-redact.ts';
import type { ChainKeys } from '../client/remote-store-state.ts';
import { unwrap, wrap } from './replaceable-item.ts';
import type { Unwrapped } from './replaceable-item.ts';

export interface OwnItem {
  readonly item: Uint8Array;
  /**
   * The hash that this item had when it was first uploaded to a keeper. The uploader may later overwrite the item to
   * erase deleted content, which changes its hash, but the next item in the hash chain still refers to this original
   * hash.
   */
  readonly tip: string;
  /**
   * The secret value that was hashed with this device's id to give the item's encryption nonce. To replace the item at
   * a keeper, this device reveals the value. The keeper recomputes the nonce, and so verifies that this device uploaded
   * the item.
   */
  readonly salt: string;
}

export function sealOwn(chain: ChainKeys, our: PeerId, item: Unwrapped): Uint8Array {
  const content = wrap(item);
  return chain.seal(content, nonceOf(our, saltOf(chain, content)));
}

/**
 * Decrypts an item from a chain at a keeper, provided that this device uploaded it.
 * @returns `undefined` if another device uploaded the item, or if its bytes were altered
 */
export function openOwn(chain: ChainKeys, our: PeerId, sealed: Uint8Array): OwnItem | undefined {
  const content = chain.open(sealed);
  if (content === undefined) return undefined;
  const salt = saltOf(chain, content);
  const { item, tip = hashOfItem(sealed) } = unwrap(content);
  return isUploadedBy(sealed, our, salt) ? { item, tip, salt } : undefined;
}

/**
 * Computes an item's salt: the secret value that is hashed with the uploader's id to give the item's nonce. The
 * uploader later reveals it to the keeper, to prove that the item is its own. The salt is a keyed hash of the
 * plaintext, like the synthetic IV of AES-SIV. So no two plaintexts share a nonce, and the uploader need not store the
 * salt.
 */
function saltOf({ key }: ChainKeys, content: Uint8Array): string {
  const tag = new TextEncoder().encode('hearsay/1 keeper salt\0');
  return primitives()
    .sha256Hex(concat([tag, key, content]))
    .slice(0, 32);
}
