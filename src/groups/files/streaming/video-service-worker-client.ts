/**
 * The page's side of `video-service-worker.ts`: gives it the bytes of audio and video files that are still downloading.
 */
import { VIDEO_PATH } from './range-request.ts';
import type { VideoResponse, VideoRequest } from './range-request.ts';

/**
 * How long to wait for hearsay's service worker to confirm that it is installed, in ms. If the page has the app's own
 * service worker instead, no answer comes.
 */
const ANSWER_MS = 1_000;
/**
 * The most audio and video files with a valid streaming URL. Beyond that, the oldest URL stops working until the app
 * asks for it again.
 */
const MAX_VIDEOS = 1_000;

type Read = (offset: number) => Promise<Uint8Array>;

const videos = new Map<string, { readonly type: string; readonly read: Read }>();
let isListening = false;

/**
 * Returns a URL from which a `<video>` or an `<audio>` element can play a file while it is still downloading.
 * @returns `undefined` if the page has not registered hearsay's service worker, which serves these URLs
 */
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
  if ((await workers?.getRegistration()) === undefined) return false;
  const { active } = await workers!.ready;
  if (!isListening) workers!.addEventListener('message', answer);
  isListening = true;
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => resolve(true);
    active!.postMessage(VIDEO_PATH, [port2]);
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
