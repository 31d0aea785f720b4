/**
 * An event's place among those of its author. It is the event's nonce, so it adds no byte, a signature covers it, and a
 * node of 0.12 takes it for random bytes. Sans-I/O.
 *
 *     tag (3) ‖ stream (5) ‖ salt (3) ‖ count (4) ‖ pause (1)
 */
import { readHex, writeHex } from '../../base/ids.ts';

export interface EventPlace {
  /** Random, and kept across the author's starts. In hex, as is `salt`. */
  readonly stream: string;
  /** New at each start, since a restored author repeats its counts. */
  readonly salt: string;
  /** From 1. */
  readonly count: number;
  /** An upper bound on the time since the previous event. {@link MAX_PAUSE_MS} stands for any longer one. */
  readonly pauseMs: number;
}

export const STREAM_BYTES = 5;
export const SALT_BYTES = 3;
export const MAX_COUNT = 0xffff_ffff;
const PAUSE_UNIT_MS = 2_500;
export const MAX_PAUSE_MS: number = 0xff * PAUSE_UNIT_MS;

/** The CBOR heads of `[nonce, data]`, and the tag, which one random nonce in 16 million has. */
const PREFIX: readonly number[] = [0x82, 0x50, 0xa7, 0x0d, 0x3e];
const HEAD_BYTES = 2;
const [STREAM_AT, SALT_AT, COUNT_AT, PAUSE_AT, NONCE_BYTES] = [3, 8, 11, 15, 16];

export function nonceOf({ stream, salt, count, pauseMs }: EventPlace): Uint8Array {
  const nonce = new Uint8Array(NONCE_BYTES);
  nonce.set(PREFIX.slice(HEAD_BYTES));
  writeHex(stream, nonce, STREAM_AT, STREAM_BYTES);
  writeHex(salt, nonce, SALT_AT, SALT_BYTES);
  new DataView(nonce.buffer).setUint32(COUNT_AT, count);
  nonce[PAUSE_AT] = Math.ceil(Math.min(Math.max(0, pauseMs), MAX_PAUSE_MS) / PAUSE_UNIT_MS);
  return nonce;
}

/** @param body a payload without its signature */
export function placeIn(body: Uint8Array): EventPlace | undefined {
  if (body.length < HEAD_BYTES + NONCE_BYTES || PREFIX.some((byte, at) => body[at] !== byte)) return undefined;
  const nonce = new DataView(body.buffer, body.byteOffset + HEAD_BYTES, NONCE_BYTES);
  return {
    stream: readHex(body, HEAD_BYTES + STREAM_AT, STREAM_BYTES),
    salt: readHex(body, HEAD_BYTES + SALT_AT, SALT_BYTES),
    count: nonce.getUint32(COUNT_AT),
    pauseMs: nonce.getUint8(PAUSE_AT) * PAUSE_UNIT_MS,
  };
}
