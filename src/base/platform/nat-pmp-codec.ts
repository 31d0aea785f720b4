/** The message codec of NAT-PMP (RFC 6886), by which a host asks its home router for a port mapping. Sans-I/O. */

const VERSION = 0;
const [ADDRESS, ANSWER] = [0, 128];
const MAP = { udp: 1, tcp: 2 };
/** The lengths of the external address response and of the mapping response. */
const [ADDRESS_BYTES, MAPPED_BYTES] = [12, 16];

export type PortKind = keyof typeof MAP;

export interface Mapped {
  readonly internalPort: number;
  readonly externalPort: number;
  readonly lifetimeS: number;
}

/** Encodes a request for the router's public address. */
export function addressRequest(): Uint8Array {
  return Uint8Array.of(VERSION, ADDRESS);
}

/** Encodes a request to map a port, preferably to the same external port. A lifetime of 0 deletes the mapping. */
export function mapRequest(port: number, lifetimeS: number, kind: PortKind): Uint8Array {
  const bytes = new DataView(new ArrayBuffer(12));
  bytes.setUint8(1, MAP[kind]);
  bytes.setUint16(4, port);
  bytes.setUint16(6, lifetimeS === 0 ? 0 : port);
  bytes.setUint32(8, lifetimeS);
  return new Uint8Array(bytes.buffer);
}

/** @returns the router's public IPv4 address, or `undefined` if the bytes are not a successful address response */
export function readAddress(answer: Uint8Array): string | undefined {
  return isAnswer(answer, ADDRESS, ADDRESS_BYTES) ? answer.subarray(8, 12).join('.') : undefined;
}

/** Decodes a mapping response. @returns `undefined` for any other message, and if the router refused */
export function readMapped(answer: Uint8Array, kind: PortKind): Mapped | undefined {
  if (!isAnswer(answer, MAP[kind], MAPPED_BYTES)) return undefined;
  const bytes = new DataView(answer.buffer, answer.byteOffset);
  return { internalPort: bytes.getUint16(8), externalPort: bytes.getUint16(10), lifetimeS: bytes.getUint32(12) };
}

/** Whether `answer` is a successful response to the opcode `request`. */
function isAnswer(answer: Uint8Array, request: number, length: number): boolean {
  return (
    answer.length >= length &&
    answer[0] === VERSION &&
    answer[1] === ANSWER + request &&
    answer[2] === 0 &&
    answer[3] === 0
  );
}
