/**
 * Appends to every value a CRC-32 of key and value. LevelDB does not verify its own checksums on reads, so it would
 * miss a flipped byte. The CRC detects accidents, not tampering.
 */
import { crc32 } from '#platform';
import { writeUint32 } from './key-layout.ts';

export const CHECKSUM_BYTES = 4;

/** The value as it is stored, with its checksum. */
export function withChecksum(key: Uint8Array, value: Uint8Array): Uint8Array {
  const stored = new Uint8Array(value.length + CHECKSUM_BYTES);
  stored.set(value);
  writeUint32(stored, value.length, checksum(key, value));
  return stored;
}

/** Writes the checksum into the {@link CHECKSUM_BYTES} spare bytes at the end of `padded`, without a copy. */
export function writeChecksum(key: Uint8Array, padded: Uint8Array): void {
  const length = padded.length - CHECKSUM_BYTES;
  writeUint32(padded, length, checksum(key, padded.subarray(0, length)));
}

/** The value without its checksum, not copied; `undefined` if the checksum is wrong. */
export function withoutChecksum(key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  const length = stored.length - CHECKSUM_BYTES;
  if (length < 0) return undefined;
  // A plain Uint8Array, not LevelDB's Buffer, for which V8 would compile the decoder a second time.
  const value = new Uint8Array(stored.buffer, stored.byteOffset, length);
  return new DataView(stored.buffer, stored.byteOffset, stored.byteLength).getUint32(length) === checksum(key, value)
    ? value
    : undefined;
}

function checksum(key: Uint8Array, value: Uint8Array): number {
  // Node's `crc32` forgets its second argument for an empty array without memory.
  return value.length === 0 ? crc32(key) : crc32(value, crc32(key));
}
