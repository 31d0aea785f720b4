/** The wire format in which a member requests a range of a file's chunk. docs/protocol/files.md specifies it. */
import { isBytes } from '../../../base/util/is-bytes.ts';
import { decodePayload, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { isFile } from './attachment.ts';
import { CHUNK_BYTES, chunksOf, HASHES, lengthOf, type ChunkRange } from './chunk-layout.ts';
import { KEY_BYTES } from './transfer-encryption.ts';

export interface ChunkRequest extends ChunkRange {
  /** The number of the bulk transfer that answers the request. */
  readonly number: number;
  /** A one-time key that the requester chooses. The responding member encrypts the requested file data with it. */
  readonly key: Uint8Array;
  /** The cipher that the requester prefers, by its number in `transfer-encryption.ts`. */
  readonly form: number;
}

/** Refusals of a request: the member does not have the range, or it is overloaded or about to get the file. */
export const LACKS = 'no-such-part';
export const BUSY = 'busy';

export function encodeChunkRequest({ file, chunk, at, bytes, number, key, form }: ChunkRequest): Uint8Array {
  return encodePayload([file, chunk, at, bytes, number, key, form]);
}

/** Decodes a request. @returns `undefined` if it is malformed or out of range */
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
