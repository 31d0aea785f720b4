/**
 * A body at the relay: a large rumor or a bundle, encrypted under a random key, in parts. Each part begins with the
 * number of those that follow. Sans-I/O.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { deriveKey } from '../../../base/crypto/labelled-keys.ts';
import { concat } from '../../../base/util/concat.ts';
import { PART_BYTES } from '../../keepers/wire.ts';

export const BODY_KEY_BYTES = 16;
/** The marks of a body's chain when it is complete, and after its erasure. */
export const WHOLE = 'whole';
export const GONE = 'gone';
/** The only part of an erased body. It keeps readers from asking for that body, and forwarders from uploading it. */
export const MARKER: Uint8Array = Uint8Array.of(0);
/** Enough for a bundle that ends with the largest rumor. */
const MAX_PARTS = 64;
/** A key encrypts one body. */
const NONCE = new Uint8Array(12);
const NOTHING = new Uint8Array(0);

export function partsOf(key: Uint8Array, body: Uint8Array): readonly Uint8Array[] {
  const sealed = primitives().seal(deriveKey(key, 'outbox body key'), NONCE, body, NOTHING);
  const count = Math.ceil(sealed.length / PART_BYTES);
  return Array.from({ length: count }, (_, at) =>
    concat([Uint8Array.of(count - 1 - at), sealed.subarray(at * PART_BYTES, (at + 1) * PART_BYTES)]),
  );
}

/** Whether the first parts of a body announce more. */
export function lacksParts(parts: readonly Uint8Array[]): boolean {
  return parts.length < MAX_PARTS && (parts.at(-1)?.[0] ?? 0) > 0;
}

/** `absent` also stands for parts that the key does not open. */
export function bodyIn(key: Uint8Array, parts: readonly Uint8Array[]): Uint8Array | 'gone' | 'absent' {
  const [first = NOTHING] = parts;
  if (parts.length === 1 && primitives().isSame(first, MARKER)) return 'gone';
  const sealed = concat(parts.map((part) => part.subarray(1)));
  return primitives().open(deriveKey(key, 'outbox body key'), NONCE, sealed, NOTHING) ?? 'absent';
}
