/**
 * Verifies LevelDB's own write-ahead log (its doc/log_format.md). While it opens, LevelDB skips corrupt records and
 * applies the later ones, without an error.
 */

const BLOCK_BYTES = 32_768;
/** A masked CRC-32C (4 bytes) of the type and the payload, the payload's length (2), and the type (1). */
const HEADER_BYTES = 7;
const CRC_MASK = 0xa282ead8;

const CRC_TABLE = /* @__PURE__ */ Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

/** Describes the first corrupt record. A last record that a crash cut short, or left as zeros, is no damage. */
export function findLogDamage(log: Uint8Array): string | undefined {
  const view = new DataView(log.buffer, log.byteOffset, log.length);
  for (let block = 0; block < log.length; block += BLOCK_BYTES) {
    const blockEnd = Math.min(block + BLOCK_BYTES, log.length);
    for (let at = block; at + HEADER_BYTES <= blockEnd;) {
      const end = at + HEADER_BYTES + view.getUint16(at + 4, true);
      if (end > log.length && end <= block + BLOCK_BYTES) return undefined;
      if (end > blockEnd || maskedCrc(log, at + HEADER_BYTES - 1, end) !== view.getUint32(at, true))
        return log.subarray(at).some(Boolean) ? `dropping ${blockEnd - at} bytes at offset ${at}` : undefined;
      at = end;
    }
  }
  return undefined;
}

function maskedCrc(bytes: Uint8Array, from: number, to: number): number {
  let crc = -1;
  for (let at = from; at < to; at += 1) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[at]!) & 0xff]!;
  return (((~crc >>> 15) | (~crc << 17)) + CRC_MASK) >>> 0;
}
