/**
 * Letters: bytes that one device alone can read. Whoever carries one learns nothing of it, and not who wrote it.
 *
 *     a new X25519 key 32 · ChaCha20-Poly1305 of the content, under a key that both sides can make
 */
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';

/** Bytes of a key for letters, public or secret. */
export const BOX_KEY_BYTES = 32;
/** What sealing adds to the content: the key and the tag. */
export const BOX_OVERHEAD_BYTES: number = BOX_KEY_BYTES + 16;
/** Each letter has a key of its own, so all can have the same nonce. */
const NONCE = new Uint8Array(12);

export function boxPublicKeyOf(secret: Uint8Array): Uint8Array {
  return primitives().x25519PublicKey(secret);
}

/** @param tag see `Keyring.letterTag` @returns `undefined` if nobody can have that key */
export function sealBox(to: Uint8Array, content: Uint8Array, tag: Uint8Array): Uint8Array | undefined {
  const secret = primitives().randomBytes(BOX_KEY_BYTES);
  const from = boxPublicKeyOf(secret);
  const key = keyOf(tag, from, to, primitives().x25519(secret, to));
  return key && concat([from, primitives().seal(key, NONCE, content, tag)]);
}

/** @returns `undefined` if it is for somebody else, or was altered */
export function openBox(secret: Uint8Array, box: Uint8Array, tag: Uint8Array): Uint8Array | undefined {
  if (box.length <= BOX_KEY_BYTES) return undefined;
  const from = box.subarray(0, BOX_KEY_BYTES);
  const key = keyOf(tag, from, boxPublicKeyOf(secret), primitives().x25519(secret, from));
  return key && primitives().open(key, NONCE, box.subarray(BOX_KEY_BYTES), tag);
}

function keyOf(
  tag: Uint8Array,
  from: Uint8Array,
  to: Uint8Array,
  shared: Uint8Array | undefined,
): Uint8Array | undefined {
  return shared && primitives().sha256(concat([tag, from, to, shared]));
}
