/**
 * The packets of a circuit through a broker (docs/protocol/links.md#mqtt-brokers). They are encrypted once more around
 * Noise, with a key from the callee's address. Otherwise anybody who watches the broker could dial a node, learn its
 * peer id, and reset its circuits. I/O adapter, for its random nonces.
 */
import { primitives } from '../../base/crypto/index.ts';
import { readHex } from '../../base/ids.ts';
import { concat } from '../../base/util/concat.ts';
import { MAX_MESSAGE_BYTES } from '../../transport/transport.ts';

export const [OPEN, ACCEPT, DATA, CREDIT, CLOSE, RESET] = [0, 1, 2, 3, 4, 5] as const;

export interface CircuitPacket {
  readonly type: number;
  /** Counts the packets of one direction from 0, modulo 2^32. */
  readonly sequence: number;
  readonly body: Uint8Array;
}

/** One direction of a circuit. */
export interface Route {
  readonly topic: string;
  readonly key: Uint8Array;
  readonly circuitId: Uint8Array;
}

export const CIRCUIT_ID_BYTES = 8;
export const TOPIC_ID_BYTES = 16;
const NONCE_BYTES = 12;
const HEAD_BYTES = 5;
const TAG_BYTES = 16;
const OVERHEAD_BYTES = CIRCUIT_ID_BYTES + NONCE_BYTES + HEAD_BYTES + TAG_BYTES;
export const MAX_SEALED_BYTES: number = OVERHEAD_BYTES + 2 + MAX_MESSAGE_BYTES;

export function topicOf(id: Uint8Array): string {
  return `hearsay/${readHex(id, 0, TOPIC_ID_BYTES)}`;
}

/** The 32 hex digits of a node's address at a broker. They are the same at each start, and differ between brokers. */
export function callOf(secret: Uint8Array, brokerUrl: string): string {
  return readHex(primitives().hmacSha256(secret, utf8(`hearsay/1 mqtt call\0${brokerUrl}`)), 0, 16);
}

/** The topic on which a callee listens, and the key of its circuits. */
export function inboxOf(call: string): Pick<Route, 'topic' | 'key'> {
  const derive = (label: string): Uint8Array => primitives().hmacSha256(utf8(call), utf8(`hearsay/1 mqtt ${label}`));
  return { topic: topicOf(derive('topic')), key: derive('key') };
}

export function sealPacket(route: Route, { type, sequence, body }: CircuitPacket): Uint8Array {
  const plain = concat([Uint8Array.of(type, sequence >>> 24, sequence >>> 16, sequence >>> 8, sequence), body]);
  const nonce = primitives().randomBytes(NONCE_BYTES);
  return concat([route.circuitId, nonce, primitives().seal(route.key, nonce, plain, associatedData(route))]);
}

/** @returns `undefined` if the payload is too short to be a packet */
export function circuitIdIn(payload: Uint8Array): Uint8Array | undefined {
  return payload.length < OVERHEAD_BYTES ? undefined : payload.slice(0, CIRCUIT_ID_BYTES);
}

/** @returns `undefined` unless the payload was sealed for this route */
export function openPacket(route: Route, payload: Uint8Array): CircuitPacket | undefined {
  const end = CIRCUIT_ID_BYTES + NONCE_BYTES;
  const nonce = payload.subarray(CIRCUIT_ID_BYTES, end);
  const plain = primitives().open(route.key, nonce, payload.subarray(end), associatedData(route));
  if (plain === undefined) return undefined;
  const sequence = new DataView(plain.buffer, plain.byteOffset).getUint32(1);
  return { type: plain[0]!, sequence, body: plain.subarray(HEAD_BYTES) };
}

/** The body of a data packet. */
export function joinMessages(messages: readonly Uint8Array[]): Uint8Array {
  return concat(messages.flatMap((message) => [Uint8Array.of(message.length >> 8, message.length), message]));
}

/** @returns `undefined` if the last message is cut short */
export function splitMessages(body: Uint8Array): Uint8Array[] | undefined {
  const messages: Uint8Array[] = [];
  for (let at = 0; at < body.length;) {
    const end = at + 2 + ((body[at]! << 8) | (body[at + 1] ?? 0));
    if (end > body.length) return undefined;
    messages.push(body.subarray(at + 2, end));
    at = end;
  }
  return messages;
}

function associatedData({ topic, circuitId }: Route): Uint8Array {
  return concat([utf8(topic), circuitId]);
}

function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
