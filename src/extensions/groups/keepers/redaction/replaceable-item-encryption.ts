/**
 * Encrypts the items that this device uploads to a keeper, and recognises them when they are read back. An item's nonce
 * is a hash of this device's id and a secret salt. By revealing the salt, this device can later prove that it uploaded
 * the item, which the keeper requires before it lets a device replace an item. `redaction-proof.ts` has the
 * keeper's check.
 */
import { concat } from '../../../../base/util/concat.ts';
import { primitives } from '../../../../base/crypto/index.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { hashOfItem } from '../../../keepers/server/item-hash.ts';
import { isUploadedBy, nonceOf } from '../../../keepers/server/redaction-proof.ts';
import type { ChainKeys } from '../client/remote-store-state.ts';
import { unwrap, wrap, type Unwrapped } from './replaceable-item.ts';

export interface OwnItem {
  readonly item: Uint8Array;
  /** The hash of the item as first uploaded, to which the next item links. */
  readonly tip: string;
  /** The secret behind the item's nonce. Revealing it proves to the keeper that this device uploaded the item. */
  readonly salt: string;
}

export function sealOwn(chain: ChainKeys, our: PeerId, item: Unwrapped): Uint8Array {
  const content = wrap(item);
  return chain.seal(content, nonceOf(our, saltOf(chain, content)));
}

/** Decrypts an item of this device. `undefined` for another device's, and for altered bytes. */
export function openOwn(chain: ChainKeys, our: PeerId, sealed: Uint8Array): OwnItem | undefined {
  const content = chain.open(sealed);
  if (content === undefined) return undefined;
  const salt = saltOf(chain, content);
  const { item, tip = hashOfItem(sealed) } = unwrap(content);
  return isUploadedBy(sealed, our, salt) ? { item, tip, salt } : undefined;
}

/** A keyed hash of the plaintext, as in SIV: no two plaintexts share a nonce, and the uploader stores nothing. */
function saltOf({ key }: ChainKeys, content: Uint8Array): string {
  const tag = new TextEncoder().encode('hearsay/1 keeper salt\0');
  return primitives()
    .sha256Hex(concat([tag, key, content]))
    .slice(0, 32);
}
