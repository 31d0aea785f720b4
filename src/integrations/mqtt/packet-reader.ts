/** Splits a byte stream into MQTT control packets (MQTT 3.1.1, 2.2), in bounded memory. Sans-I/O. */

export interface Packet {
  /** The first byte: the packet type and its flags. */
  readonly header: number;
  readonly body: Uint8Array;
}

const MAX_LENGTH_BYTES = 4;

export class PacketReader {
  readonly #maxBodyBytes: number;
  #header: number | undefined;
  #lengthBytes = 0;
  #length = 0;
  /** Bytes of the body that are still to come. `undefined` until its length is complete. */
  #missing: number | undefined;
  /** `undefined` while a packet is skipped. */
  #body: Uint8Array | undefined;

  /** @param maxBodyBytes longer packets are skipped: they are no fault of the broker, since anybody may publish */
  constructor(maxBodyBytes: number) {
    this.#maxBodyBytes = maxBodyBytes;
  }

  /** Yields the packets that `chunk` completes, and `undefined` as the last if the stream is malformed. */
  *read(chunk: Uint8Array): Generator<Packet | undefined> {
    for (let at = 0; at < chunk.length;) {
      if (this.#missing !== undefined) {
        const part = chunk.subarray(at, at + this.#missing);
        this.#body?.set(part, this.#length - this.#missing);
        this.#missing -= part.length;
        at += part.length;
      } else if (!this.#readHeader(chunk[at++]!)) return yield undefined;
      if (this.#missing !== 0) continue;
      const [header, body] = [this.#header!, this.#body];
      this.#header = this.#missing = this.#body = undefined;
      this.#length = this.#lengthBytes = 0;
      if (body !== undefined) yield { header, body };
    }
  }

  #readHeader(byte: number): boolean {
    if (this.#header === undefined) {
      this.#header = byte;
      return true;
    }
    this.#length += (byte & 0x7f) * 128 ** this.#lengthBytes++;
    if (byte >= 0x80) return this.#lengthBytes < MAX_LENGTH_BYTES;
    this.#missing = this.#length;
    if (this.#length <= this.#maxBodyBytes) this.#body = new Uint8Array(this.#length);
    return true;
  }
}
