/**
 * Validates the content that an app passes to `group.attach`, such as a Blob, bytes or a path. The check is
 * synchronous, and runs before the lazily imported code that stores files has loaded.
 */
import { HearsayError } from '../../../base/errors.ts';
import type { FileSource } from './storage/file-store.ts';

const KINDS = 'to be a File, a Blob, bytes, a stream of bytes, or in Node a path';

/**
 * @returns the source. Bytes are copied, since the app may reuse its buffer
 * @throws HearsayError `HEARSAY_BAD_DATA`
 */
export function sourceOf(source: unknown): FileSource {
  const bytes = viewOf(source);
  if (bytes !== undefined) return new Uint8Array(bytes);
  if (typeof source === 'string' || source instanceof Blob) return source;
  const isStream = (key: string | symbol): boolean => key in Object(source);
  if (['getReader', Symbol.asyncIterator, Symbol.iterator].some(isStream)) return source as FileSource;
  throw badSource(source);
}

/** @returns the bytes of a buffer or a view from any realm, and `undefined` for any other value */
export function viewOf(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const isBuffer = Object.prototype.toString.call(value) === '[object ArrayBuffer]';
  return isBuffer ? new Uint8Array(value as ArrayBuffer) : undefined;
}

/** The error for a value that cannot be attached as a file. It names the value's type, and never its content. */
export function badSource(value: unknown): HearsayError {
  const kind = value === null || value === undefined ? value : Object.prototype.toString.call(value).slice(8, -1);
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'source', rule: KINDS, value: kind });
}
