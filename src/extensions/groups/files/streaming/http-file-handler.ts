/** Serves a group's file over HTTP, with range requests, also while it is still downloading. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { headOf, rangeOf } from './range-request.ts';
import type { GroupFile } from '../file-api-interfaces.ts';

/** Answers a request for a file or a range of it, with `headers` added. The caller must authorise it first. */
export async function serveFile(
  file: GroupFile,
  request: IncomingMessage,
  response: ServerResponse,
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { size, type } = file;
  const range = rangeOf(request.headers.range, size);
  if (range === 'none') return void response.writeHead(416, { 'Content-Range': `bytes */${size}` }).end();
  const head = headOf(range, size, type);
  response.writeHead(head.status, { ...headers, ...head.headers });
  if (request.method === 'HEAD') return void response.end();
  const { first, last } = range ?? { first: 0, last: size - 1 };
  // A browser aborts the request when the user seeks, which is no error.
  await pipeline(partOf(file, first, last), response).catch(() => undefined);
}

async function* partOf(file: GroupFile, first: number, last: number): AsyncGenerator<Uint8Array> {
  let left = last + 1 - first;
  for await (const bytes of file.stream({ from: first })) {
    yield bytes.subarray(0, left);
    left -= bytes.length;
    if (left <= 0) return;
  }
}
