/**
 * The messages of presence queries, by which a caller asks a relay which reservations are worth a dial
 * (docs/protocol/links.md#presence-queries). Sans-I/O.
 */
import { readHex } from '../../../base/ids.ts';

/** The most reservation ids in one query (our choice: the default of `maxLinks`, which bounds pending dials). */
export const MAX_CALLS = 256;
/** The least time between an answer and the next query (our choice: a packet's headers outweigh ten ids). */
export const QUERY_PAUSE_MS = 500;
const QUERY = 1;
const CALL_BYTES = 16;

/** @param calls 1 to `MAX_CALLS` reservation ids */
export function encodeQuery(calls: readonly string[]): Uint8Array {
  const pairs = calls.join('').match(/../g) ?? [];
  return Uint8Array.from([QUERY, ...pairs.map((pair) => parseInt(pair, 16))]);
}

/** @returns the reservation ids, or `undefined` for any other message. No query is as long as a secret */
export function decodeQuery(message: Uint8Array): readonly string[] | undefined {
  const length = (message.length - 1) / CALL_BYTES;
  if (message[0] !== QUERY || !Number.isInteger(length) || length < 1 || length > MAX_CALLS) return undefined;
  return Array.from({ length }, (_, at) => readHex(message, 1 + at * CALL_BYTES, CALL_BYTES));
}

export function encodeAnswer(mayAnswer: readonly boolean[]): Uint8Array {
  return Uint8Array.from(mayAnswer, Number);
}

/** @returns whether to dial each of the `count` reservations, or `undefined` for a malformed answer */
export function decodeAnswer(message: Uint8Array, count: number): readonly boolean[] | undefined {
  return message.length === count ? Array.from(message, (byte) => byte !== 0) : undefined;
}
