/** Constants of the CBOR profile (RFC 8949), shared by the encoder and the decoder. Sans-I/O. */

/** Containers may nest this deep. Our choice: far more than apps use, and safe for a recursive decoder. */
export const MAX_DEPTH = 16;

/** CBOR major types, as the upper bits of an item's first byte. */
export const MAJOR = {
  unsigned: 0x00,
  negative: 0x20,
  bytes: 0x40,
  text: 0x60,
  array: 0x80,
  map: 0xa0,
  tag: 0xc0,
  simple: 0xe0,
} as const;

/** The initial bytes of the supported simple values and floats. */
export const SIMPLE = { false: 0xf4, true: 0xf5, null: 0xf6, half: 0xf9, single: 0xfa, double: 0xfb } as const;
