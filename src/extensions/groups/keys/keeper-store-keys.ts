/**
 * Derives the keys of a group's encrypted store at a keeper, and encrypts its items. An encrypted item is a 12-byte
 * nonce followed by the ChaCha20-Poly1305 ciphertext (docs/protocol/keepers.md, "Keys"). Each store and each chain has
 * a key of its own, so two keepers cannot tell that their stores belong to one group.
 */
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { readHex, type PeerId } from '../../../base/ids.ts';
import type { ChainKeys, KeeperStoreKeys } from '../keepers/client/remote-store-state.ts';

const NONCE_BYTES = 12;
const encoder = new TextEncoder();
/** The fixed label that ChaCha20-Poly1305 authenticates as associated data with every item for a keeper's store. */
const USE: Uint8Array = encoder.encode('keeper');

/**
 * Derives the id and the chain keys of a store.
 * @param secret the current group key, which no removed member has, or the sync key for a store at a member
 */
export function storeKeysAt(keeper: PeerId, secret: Uint8Array): KeeperStoreKeys {
  return storeWith(keyFor('shelf', secret, keeper));
}

export function storeWith(key: Uint8Array): KeeperStoreKeys {
  return { id: nameOf(key, 16), key, chain: (name) => chainWith(keyFor('chain', key, name)) };
}

export function chainWith(key: Uint8Array): ChainKeys {
  const forMarks = keyFor('mark', key, '');
  return {
    id: nameOf(key, 8),
    key,
    mark: (content) => readHex(primitives().sha256(concat([forMarks, content])), 0, 8),
    seal: (content, nonce = primitives().randomBytes(NONCE_BYTES)) =>
      concat([nonce, primitives().seal(key, nonce, content, USE)]),
    open: (bytes) =>
      bytes.length < NONCE_BYTES
        ? undefined
        : primitives().open(key, bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES), USE),
  };
}

/** Derives a key. A zero byte ends the domain separation tag, so that no tag is a prefix of another. */
function keyFor(use: string, secret: Uint8Array, name: string): Uint8Array {
  return primitives().sha256(concat([encoder.encode(`hearsay/1 keeper ${use}\0`), secret, encoder.encode(name)]));
}

function nameOf(key: Uint8Array, bytes: number): string {
  return readHex(keyFor('name', key, ''), 0, bytes);
}
