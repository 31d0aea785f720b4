/**
 * The keys of a group's shelf at a keeper, and how its items are sealed: nonce 12 · ChaCha20-Poly1305. Each shelf and
 * each chain has a key of its own, so two keepers cannot tell that theirs belong together.
 */
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';
import { readHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import type { ChainKeys, KeeperStoreKeys } from '../keepers/client/store-state.ts';

const NONCE_BYTES = 12;
const encoder = new TextEncoder();
/** What the sealed bytes are for. */
const USE: Uint8Array = encoder.encode('keeper');

/** @param secret of the group now. Whoever was removed does not have it */
export function storeKeysAt(keeper: PeerId, secret: Uint8Array): KeeperStoreKeys {
  const key = keyFor('shelf', secret, keeper);
  return { id: nameOf(key, 16), chain: (name) => chainWith(keyFor('chain', key, name)) };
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

/** A key with a zero byte after its use, so that none begins like another. */
function keyFor(use: string, secret: Uint8Array, name: string): Uint8Array {
  return primitives().sha256(concat([encoder.encode(`hearsay/1 keeper ${use}\0`), secret, encoder.encode(name)]));
}

function nameOf(key: Uint8Array, bytes: number): string {
  return readHex(keyFor('name', key, ''), 0, bytes);
}
