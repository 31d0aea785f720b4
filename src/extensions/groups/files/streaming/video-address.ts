/**
 * The page's side of `video-service-worker.ts`: gives it the bytes of audio and video files that are still downloading.
 */
import { VIDEO_PATH, type VideoResponse, type VideoRequest } from './range-request.ts';

/** How long to wait for the service worker's answer and claim, in ms. An app's own worker never answers. */
const ANSWER_MS = 1_000;
/** The most files whose URLs stay valid without another call of `videoAddress`. */
const MAX_VIDEOS = 1_000;

type Read = (offset: number) => Promise<Uint8Array>;

const videos = new Map<string, { readonly type: string; readonly read: Read }>();
let isListening = false;

/** @returns a URL for a `<video>` or an `<audio>`, or `undefined` if the page has not registered hearsay's worker */
export async function videoAddress(file: string, type: string, read: Read): Promise<string | undefined> {
  if (!(await hasWorker())) return undefined;
  videos.delete(file);
  videos.set(file, { type, read });
  const [oldest] = videos.keys();
  if (videos.size > MAX_VIDEOS) videos.delete(oldest!);
  return VIDEO_PATH + file;
}

async function hasWorker(): Promise<boolean> {
  // Pages on plain HTTP cannot have a service worker, and a web worker that runs a node has none of its own.
  const workers = (navigator as Partial<Navigator>).serviceWorker;
  if (workers === undefined || (await workers.getRegistration()) === undefined) return false;
  const { active } = await workers.ready;
  if (!isListening) workers.addEventListener('message', answer);
  isListening = true;
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      // The answer can overtake the worker's claim. Until that arrives, requests go to the web server.
      if (workers.controller === active) resolve(true);
      else workers.addEventListener('controllerchange', () => resolve(workers.controller === active), { once: true });
    };
    active?.postMessage(VIDEO_PATH, [port2]);
    setTimeout(() => resolve(false), ANSWER_MS);
  });
}

function answer({ data, ports: [port] }: MessageEvent<VideoRequest | undefined>): void {
  const video = videos.get(data?.film ?? '');
  if (port === undefined || data?.place === undefined) return;
  const found = video?.read(data.place).then((bytes): VideoResponse => {
    const copy = bytes.slice();
    return { bytes: copy, type: video.type };
  });
  Promise.resolve(found).then(
    (reply) => port.postMessage(reply, reply === undefined ? [] : [reply.bytes.buffer]),
    () => port.postMessage(undefined),
  );
}
