/** How members ask each other for a part of a file. docs/protocol/files.md has the table. */
import { isBytes } from '../../base/util/is-bytes.ts';
import { decodePayload, encodePayload } from '../../marks/payload.ts';
import { isFile } from './attachment.ts';
import { CHUNK_BYTES, chunksOf, HASHES, lengthOf } from './chunks.ts';
import type { ChunkRange } from './chunks.ts';
import { KEY_BYTES } from './transfer-encryption.ts';

export interface ChunkRequest extends ChunkRange {
  /** Of the parcel that answers. */
  readonly number: number;
  /** Seals the parcel. */
  readonly key: Uint8Array;
  /** How we like it sealed. */
  readonly form: number;
}

/** Why a member does not answer. It has no such part now; or it has, and too much goes on. */
export const LACKS = 'no-such-part';
export const BUSY = 'busy';

export function encodeChunkRequest({ file, chunk, at, bytes, number, key, form }: ChunkRequest): Uint8Array {
  return encodePayload([file, chunk, at, bytes, number, key, form]);
}

/** @returns `undefined` if no honest member asks that */
export function readChunkRequest(payload: Uint8Array): ChunkRequest | undefined {
  const decoded = decodePayload(payload);
  const list = decoded.ok && Array.isArray(decoded.value) ? (decoded.value as readonly unknown[]) : [];
  const [file, chunk, at, bytes, number, key, form] = list;
  if (!isFile(file) || !isWithin(chunk, HASHES, chunksOf(file) - 1)) return undefined;
  if (!isWithin(bytes, 1, CHUNK_BYTES) || !isWithin(at, 0, lengthOf(file, chunk) - bytes)) return undefined;
  if (!isWithin(number, 0, 2 ** 32 - 1) || !isWithin(form, 0, 255) || !isBytes(key)) return undefined;
  return key.length === KEY_BYTES ? { file, chunk, at, bytes, number, key, form } : undefined;
}

function isWithin(value: unknown, least: number, most: number): value is number {
  return Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most;
}
