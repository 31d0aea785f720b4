/** Reads the encodings of LevelDB's files: little-endian integers, varints, and Snappy's raw format. Sans-I/O. */

/** Reads zeros beyond the end, so that no bytes make it throw. */
export class LevelDbReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.#at >= this.#bytes.length;
  }

  uint(width: number): number {
    let value = 0;
    for (let i = 0; i < width; i += 1) value += (this.#bytes[this.#at + i] ?? 0) * 256 ** i;
    this.#at += width;
    return value;
  }

  varint(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.#bytes[this.#at] ?? 0;
      this.#at += 1;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
  }

  take(length: number): Uint8Array {
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}

/** Decompresses a block whose checksum is right (Snappy's format_description.txt). */
export function unsnappy(compressed: Uint8Array): Uint8Array {
  const reader = new LevelDbReader(compressed);
  const plain = new Uint8Array(reader.varint());
  for (let at = 0; !reader.isDone;) {
    const tag = reader.uint(1);
    const kind = tag & 3;
    const upper = tag >> 2;
    if (kind === 0) {
      const literal = reader.take(1 + (upper < 60 ? upper : reader.uint(upper - 59)));
      plain.set(literal, at);
      at += literal.length;
    } else {
      const end = at + (kind === 1 ? 4 + (upper & 7) : 1 + upper);
      const distance = kind === 1 ? (upper >> 3) * 256 + reader.uint(1) : reader.uint(kind === 2 ? 2 : 4);
      // A copy may overlap its own output.
      for (; at < end; at += 1) plain[at] = plain[at - distance] ?? 0;
    }
  }
  return plain;
}
