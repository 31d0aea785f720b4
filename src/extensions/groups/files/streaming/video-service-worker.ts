/**
 * A service worker that streams video while it downloads: it asks the page for the bytes that a `<video>` requests. The
 * build makes the plain script `film-worker.js` of it, which apps copy beside their page.
 */
import { isFile, sizeOf } from '../attachment.ts';
import { VIDEO_PATH, headOf, rangeOf, type VideoResponse, type VideoRequest } from './range-request.ts';

/** The DOM's types lack those of service workers. */
interface Waiting extends MessageEvent {
  waitUntil(work: Promise<unknown>): void;
}
interface Fetching extends Event {
  readonly request: Request;
  readonly clientId: string;
  respondWith(response: Promise<Response>): void;
}
interface Page {
  postMessage(request: VideoRequest, ports: readonly MessagePort[]): void;
}
interface ServiceWorkerScope {
  readonly clients: { claim(): Promise<void>; get(id: string): Promise<Page | undefined> };
  addEventListener(type: 'message', listener: (event: Waiting) => void): void;
  addEventListener(type: 'fetch', listener: (event: Fetching) => void): void;
}
const scope = globalThis as unknown as ServiceWorkerScope;

// A page probes for this worker, which then claims the page, so that its requests come here.
scope.addEventListener('message', (event) => {
  const [port] = event.ports;
  if (event.data === VIDEO_PATH) event.waitUntil(scope.clients.claim().then(() => port?.postMessage(VIDEO_PATH)));
});

scope.addEventListener('fetch', (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (origin === location.origin && pathname.startsWith(VIDEO_PATH)) event.respondWith(answer(event, pathname));
});

async function answer({ clientId, request }: Fetching, pathname: string): Promise<Response> {
  const video = pathname.slice(VIDEO_PATH.length);
  const page = await scope.clients.get(clientId);
  if (page === undefined || !isFile(video)) return new Response(null, { status: 404 });
  const size = sizeOf(video);
  const header = request.headers.get('Range');
  const range = rangeOf(header, size);
  if (range === 'none') return new Response(null, { status: 416, headers: { 'Content-Range': `bytes */${size}` } });
  const first = range?.first ?? 0;
  const start = await ask(page, { film: video, place: first });
  if (start === undefined) return new Response(null, { status: 404 });
  // Browsers end a worker whose response takes long, so an open-ended range gets one piece, and is requested again.
  const isOpen = range !== undefined && header?.endsWith('-') === true;
  const given = isOpen ? { first, last: first + start.bytes.length - 1 } : range;
  return new Response(bodyOf(page, video, start, first, given?.last ?? size - 1), headOf(given, size, start.type));
}

function bodyOf(
  page: Page,
  video: string,
  start: VideoResponse,
  first: number,
  last: number,
): ReadableStream<Uint8Array> {
  let offset = first;
  return new ReadableStream({
    async pull(controller) {
      const found = offset === first ? start : await ask(page, { film: video, place: offset });
      if (found === undefined) return controller.error(new Error('The file is no longer here.'));
      const bytes = found.bytes.subarray(0, last + 1 - offset);
      offset += bytes.length;
      controller.enqueue(bytes);
      if (offset > last) controller.close();
    },
  });
}

function ask(page: Page, request: VideoRequest): Promise<VideoResponse | undefined> {
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }: MessageEvent<VideoResponse | undefined>) => resolve(data);
    page.postMessage(request, [port2]);
  });
}
