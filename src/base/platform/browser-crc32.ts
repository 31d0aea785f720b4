/** CRC-32 in JavaScript, since a browser has none. */

/** Four tables of 256 entries, for slicing-by-4 (Kounavis and Berry, 2005). */
const CRC_TABLES: Int32Array = Int32Array.from({ length: 4 * 256 }, (_, at) => {
  let remainder = at & 0xff;
  for (let bits = 8 * (1 + (at >> 8)); bits > 0; bits -= 1)
    remainder = (remainder >>> 1) ^ (remainder & 1 ? 0xedb88320 : 0);
  return remainder;
});

/** The CRC-32 of zlib. @param start the checksum of the data that precede `bytes` */
export function crc32(bytes: Uint8Array, start: number = 0): number {
  const tables = CRC_TABLES;
  let crc = ~start;
  let at = 0;
  for (const end = bytes.length - 3; at < end; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    const low = tables[768 + (crc & 0xff)]! ^ tables[512 + ((crc >>> 8) & 0xff)]!;
    crc = low ^ tables[256 + ((crc >>> 16) & 0xff)]! ^ tables[crc >>> 24]!;
  }
  for (; at < bytes.length; at += 1) crc = (crc >>> 8) ^ tables[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}
