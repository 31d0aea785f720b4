/** Length-prefixed framing over a libp2p byte stream. Each header is a type byte and a 16-bit big-endian length. */

const HEADER_BYTES = 3;
const BYTES = 0;
const TEXT = 1;

export function frame(message: Uint8Array | string): Uint8Array {
  const body = typeof message === 'string' ? new TextEncoder().encode(message) : message;
  const framed = new Uint8Array(HEADER_BYTES + body.length);
  framed.set([typeof message === 'string' ? TEXT : BYTES, body.length >> 8, body.length & 0xff]);
  framed.set(body, HEADER_BYTES);
  return framed;
}

/** Incremental frame parser. It buffers at most one frame. */
export class MessageReader {
  /** The frame being read. It has room only for the header until the header gives the body's length. */
  #frame = new Uint8Array(HEADER_BYTES);
  #filled = 0;

  /** @returns the messages that this chunk completes */
  read(bytes: Uint8Array): (Uint8Array | string)[] {
    const messages: (Uint8Array | string)[] = [];
    for (let rest = bytes; rest.length > 0;) {
      const part = rest.subarray(0, this.#frame.length - this.#filled);
      this.#frame.set(part, this.#filled);
      this.#filled += part.length;
      rest = rest.subarray(part.length);
      if (this.#filled === HEADER_BYTES) this.#allocateBody();
      if (this.#filled === this.#frame.length) messages.push(this.#take());
    }
    return messages;
  }

  #allocateBody(): void {
    const [, high = 0, low = 0] = this.#frame;
    const head = this.#frame;
    this.#frame = new Uint8Array(HEADER_BYTES + (high << 8) + low);
    this.#frame.set(head);
  }

  #take(): Uint8Array | string {
    const body = this.#frame.subarray(HEADER_BYTES);
    const message = this.#frame[0] === TEXT ? new TextDecoder().decode(body) : body;
    this.#frame = new Uint8Array(HEADER_BYTES);
    this.#filled = 0;
    return message;
  }
}
