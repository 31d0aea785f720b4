/** A tab shows pictures, and plays sound that is still coming. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { build } from 'esbuild';
import {
  createNode,
  wsTransport,
  type Attachment,
  type Group,
  type GroupFile,
  type HearsayNode,
} from '../../src/index.ts';
import { findChromium, openBrowser, type Browser, type Tab } from './chromium.ts';
import { bundle, serve, type WebServer } from './web-server.ts';

// In the page.
interface Media {
  src: string;
  currentTime: number;
  readonly duration: number;
  readonly naturalWidth: number;
  decode(): Promise<void>;
  remove(): void;
  addEventListener(type: string, listener: () => void, options: { readonly once: true }): void;
}
declare const document: { createElement(name: string): Media };
declare const navigator: { readonly serviceWorker: { controller: unknown; register(path: string): Promise<unknown> } };
declare function joinTrip(link: string): Promise<Group<unknown>>;
declare const trip: { file(attachment: Attachment): GroupFile };

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const chromium = await findChromium();
const dir = mkdtempSync(join(tmpdir(), 'hearsay-browser-files-'));
let browser: Browser;
let server: WebServer;
let ann: HearsayNode;
let group: Group<unknown>;
let tab: Tab;

const PAGE = `import { createNode } from 'hearsay';
globalThis.joinTrip = async (link) => {
  const node = await createNode({ dir: 'bob', name: 'Bob' });
  globalThis.trip = await node.accept(link);
};`;

/** In Chromium, the answer after a claim sometimes reaches the page before the claim does. This forces that order. */
const LATE_CLAIM = `{
  const claim = clients.claim.bind(clients);
  clients.claim = async () => void clients.matchAll().then(claim);
}`;

async function worker(): Promise<string> {
  const entryPoints = [`${ROOT}src/extensions/groups/files/streaming/video-service-worker.ts`];
  const { outputFiles } = await build({ entryPoints, bundle: true, format: 'iife', write: false });
  return outputFiles[0]!.text + LATE_CLAIM;
}

beforeAll(async () => {
  if (chromium === undefined) return;
  browser = await openBrowser(chromium);
  server = await serve({ '/page.js': await bundle(PAGE), '/film-worker.js': await worker() });
  const transports = [wsTransport({ origins: ['*'] })];
  ann = await createNode({ dir: join(dir, 'ann'), listen: 'ws://127.0.0.1:0', transports });
  group = await ann.group('trip', { files: { load: 0 } });
  tab = await browser.open(`http://127.0.0.1:${server.port}/`);
  await tab.run((link) => joinTrip(link).then(() => undefined), await group.invite());
});
afterAll(async () => {
  await browser?.close();
  await ann?.close();
  server?.close();
  rmSync(dir, { recursive: true, force: true });
});

/** Silence of an hour. */
function sound(): Uint8Array {
  const [rate, seconds] = [16_000, 3_600];
  const bytes = Buffer.alloc(44 + rate * seconds, 128);
  bytes.write('RIFF', 0);
  bytes.writeUInt32LE(bytes.length - 8, 4);
  bytes.write('WAVEfmt ', 8);
  bytes.writeUInt32LE(16, 16);
  bytes.writeUInt16LE(1, 20);
  bytes.writeUInt16LE(1, 22);
  bytes.writeUInt32LE(rate, 24);
  bytes.writeUInt32LE(rate, 28);
  bytes.writeUInt16LE(1, 32);
  bytes.writeUInt16LE(8, 34);
  bytes.write('data', 36);
  bytes.writeUInt32LE(rate * seconds, 40);
  return bytes;
}

const inBrowser = (): void => {
  test('a picture appears once it is here', async () => {
    const dot = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==';
    const photo = await group.attach(Buffer.from(dot, 'base64'), { type: 'image/png' });
    const width = await tab.run(async (attachment) => {
      const image = document.createElement('img');
      image.src = await trip.file(attachment).url();
      await image.decode();
      return image.naturalWidth;
    }, photo);
    expect(width).toBe(1);
  });

  test('one can jump to the end of a sound that is still coming', async () => {
    const long = await group.attach(sound(), { type: 'audio/wav' });
    const { duration, loadedBytes, time, isControlled } = await tab.run(async (attachment) => {
      await navigator.serviceWorker.register('/film-worker.js');
      const file = trip.file(attachment);
      let loaded = 0;
      file.progress$.subscribe(({ loadedBytes }) => (loaded = loadedBytes));
      const audio = document.createElement('audio');
      const happens = (type: string): Promise<void> =>
        new Promise((resolve, reject) => {
          audio.addEventListener(type, resolve, { once: true });
          audio.addEventListener('error', () => reject(new Error('The sound does not load.')), { once: true });
        });
      audio.src = await file.url();
      const isControlled = navigator.serviceWorker.controller !== null;
      await happens('loadedmetadata');
      const sought = happens('seeked');
      audio.currentTime = 3_500;
      await sought;
      return { duration: audio.duration, time: audio.currentTime, loadedBytes: loaded, isControlled };
    }, long);
    expect([isControlled, duration, time]).toEqual([true, 3_600, 3_500]);
    expect(loadedBytes).toBeLessThan(long.size / 2);
  });
};

if (chromium !== undefined) describe('files in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
