/**
 * Sealed boxes: anonymous public-key encryption to one device (docs/protocol/sealed-boxes.md). The bytes reveal neither
 * the content nor the sender to the keeper that stores them.
 *
 *     ephemeral X25519 public key 32 · ChaCha20-Poly1305 of the content, under a hash of the shared secret
 */
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';

/** Bytes of an X25519 key, public or secret. */
export const BOX_KEY_BYTES = 32;
/** Bytes that a sealed box adds to its content: the ephemeral key and the Poly1305 tag. */
export const BOX_OVERHEAD_BYTES: number = BOX_KEY_BYTES + 16;
/** Each sealed box is encrypted under a key of its own, so all boxes can use this all-zero nonce. */
const NONCE = new Uint8Array(12);

export function boxPublicKeyOf(secret: Uint8Array): Uint8Array {
  return primitives().x25519PublicKey(secret);
}

/** Encrypts to a public key. `undefined` if the key is invalid, such as one of small order. */
export function sealBox(to: Uint8Array, content: Uint8Array, tag: Uint8Array): Uint8Array | undefined {
  const secret = primitives().randomBytes(BOX_KEY_BYTES);
  const from = boxPublicKeyOf(secret);
  const key = keyOf(tag, from, to, primitives().x25519(secret, to));
  return key && concat([from, primitives().seal(key, NONCE, content, tag)]);
}

/**
 * Decrypts a box.
 * @returns `undefined` if it is for another key, or was altered
 */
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
