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

/**
 * Writes a value's checksum in place: `padded` is the value, followed by {@link CHECKSUM_BYTES} spare bytes. Unlike
 * `withChecksum`, this function does not copy the value, which may be large.
 */
export function writeChecksum(key: Uint8Array, padded: Uint8Array): void {
  const length = padded.length - CHECKSUM_BYTES;
  writeUint32(padded, length, checksum(key, padded.subarray(0, length)));
}

/** The value without its checksum, not copied; `undefined` if the checksum is wrong. */
export function withoutChecksum(key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  const length = stored.length - CHECKSUM_BYTES;
  if (length < 0) return undefined;
  // Return a plain Uint8Array, not the Buffer that LevelDB supplies. V8 optimises code for the types that it has seen,
  // so passing Buffers as well would make it recompile the CBOR decoder.
  const value = new Uint8Array(stored.buffer, stored.byteOffset, length);
  return new DataView(stored.buffer, stored.byteOffset, stored.byteLength).getUint32(length) === checksum(key, value)
    ? value
    : undefined;
}

function checksum(key: Uint8Array, value: Uint8Array): number {
  return crc32(value, crc32(key));
}
