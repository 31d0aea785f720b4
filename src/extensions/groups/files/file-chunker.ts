/** Reads the content that an app attaches chunk by chunk, and computes the file's content address. */
import { hash } from '#ciphers';
import { concat } from '../../../base/util/concat.ts';
import { HearsayError } from '../../../base/errors.ts';
import { readHex } from '../../../base/ids.ts';
import { MAX_FILE_BYTES } from './attachment.ts';
import { CHUNK_BYTES } from './chunk-layout.ts';
import type { FileSource } from './storage/file-store.ts';
import { unreadable } from './io-errors.ts';
import { badSource, viewOf } from './attachment-source-validation.ts';

/** Builds the hash list of a file whose chunks are added in order. */
export class HashList {
  readonly #hashes: Uint8Array[] = [];
  #size = 0;

  /** @throws HearsayError `HEARSAY_TOO_LARGE` */
  async add(chunk: readonly Uint8Array[]): Promise<void> {
    for (const { length } of chunk) this.#size += length;
    expectSize(this.#size);
    this.#hashes.push(await hash(chunk));
  }

  /** @returns the file's content address and hash list */
  async end(): Promise<{ readonly file: string; readonly hashes: Uint8Array }> {
    const hashes = concat(this.#hashes);
    return { file: `${readHex(await hash([hashes]), 0)}-${this.#size}`, hashes };
  }
}

/** @throws HearsayError `HEARSAY_TOO_LARGE` */
export function expectSize(bytes: number): void {
  if (bytes > MAX_FILE_BYTES)
    throw new HearsayError('HEARSAY_TOO_LARGE', { field: 'source', rule: 'to have at most 4 GiB', value: bytes });
}

/**
 * Splits the content into chunks, each in pieces, which are valid until the next chunk is requested.
 * @throws HearsayError `HEARSAY_BAD_DATA` if the source fails, or yields anything but bytes
 */
export async function* chunksIn(source: Exclude<FileSource, string>): AsyncGenerator<readonly Uint8Array[]> {
  let pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of piecesOf(source)) {
    let rest = piece;
    while (length + rest.length >= CHUNK_BYTES) {
      yield [...pieces, rest.subarray(0, CHUNK_BYTES - length)];
      rest = rest.subarray(CHUNK_BYTES - length);
      pieces = [];
      length = 0;
    }
    // The rest is copied, since the source may reuse its buffer for the next piece.
    if (rest.length > 0) pieces.push(new Uint8Array(rest));
    length += rest.length;
  }
  if (length > 0) yield pieces;
}

async function* piecesOf(source: Exclude<FileSource, string>): AsyncGenerator<Uint8Array> {
  try {
    for await (const value of valuesOf(source)) {
      const piece = viewOf(value);
      if (piece === undefined) throw badSource(value);
      yield piece;
    }
  } catch (cause) {
    throw unreadable(cause);
  }
}

async function* valuesOf(source: Exclude<FileSource, string>): AsyncGenerator {
  if (viewOf(source) !== undefined) return yield source;
  const stream = source instanceof Blob ? source.stream() : source;
  if (!('getReader' in stream)) return yield* stream as AsyncIterable<unknown>;
  // Use a reader, because Safari does not support `for await` on a `ReadableStream`.
  const reader = stream.getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
}
