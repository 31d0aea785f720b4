/** HTTP range requests, by which a `<video>` or an `<audio>` reads a file that may still be downloading. Sans-I/O. */

/** The URL prefix of streamed files in a page. `video-service-worker.ts` answers the requests. */
export const VIDEO_PATH = '/hearsay-film/';

/** The service worker's request to the page for a file's bytes from an offset on. */
export interface VideoRequest {
  readonly film: string;
  readonly place: number;
}

export interface VideoResponse {
  /** The bytes from the requested offset to the end of their chunk. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly type: string;
}

/** The first and the last byte that a browser asks for. */
export interface ByteRange {
  readonly first: number;
  readonly last: number;
}

/** Parses `Range` (RFC 9110, section 14). `undefined` for no range or several, `'none'` if unsatisfiable. */
export function rangeOf(header: string | null | undefined, size: number): ByteRange | 'none' | undefined {
  const [, from = '', to = ''] = /^bytes=(\d*)-(\d*)$/.exec(header ?? '') ?? [];
  if (from === '' && to === '') return undefined;
  const first = from === '' ? Math.max(0, size - Number(to)) : Number(from);
  const last = from === '' || to === '' ? size - 1 : Math.min(Number(to), size - 1);
  return first <= last ? { first, last } : 'none';
}

/** The status and headers of a response. @param range the bytes that it has, or `undefined` for the whole file */
export function headOf(
  range: ByteRange | undefined,
  size: number,
  type: string,
): { readonly status: number; readonly headers: Readonly<Record<string, string>> } {
  const { first, last } = range ?? { first: 0, last: size - 1 };
  const headers = {
    'Accept-Ranges': 'bytes',
    'Cache-Control': 'no-store',
    'Content-Length': String(last - first + 1),
    'Content-Type': type,
    'X-Content-Type-Options': 'nosniff',
  };
  if (range === undefined) return { status: 200, headers };
  return { status: 206, headers: { ...headers, 'Content-Range': `bytes ${first}-${last}/${size}` } };
}
