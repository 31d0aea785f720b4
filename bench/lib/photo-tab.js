/** A browser tab that shows photos, for bench/files.js. Like a user's page, it has one script with all of hearsay. */
import { openTab } from './tab.js';

const PAGE = `import { createNode } from 'hearsay';
const show = async (url) => {
  const image = new Image();
  image.src = url;
  await image.decode();
  URL.revokeObjectURL(url);
};
globalThis.enter = async (link) => {
  globalThis.trip = await (await createNode({ dir: 'photos', direct: false })).accept(link, { files: { load: 0 } });
};
globalThis.load = async (photo) => {
  const startMs = performance.now();
  await show(await trip.file(photo).url());
  return performance.now() - startMs;
};
globalThis.loadBare = async (port, type) => {
  const startMs = performance.now();
  const socket = new WebSocket('ws://127.0.0.1:' + port);
  const parts = [];
  socket.binaryType = 'arraybuffer';
  socket.onmessage = ({ data }) => parts.push(data);
  await new Promise((resolve) => (socket.onclose = resolve));
  await show(URL.createObjectURL(new Blob(parts, { type })));
  return performance.now() - startMs;
};`;

/** @returns `undefined` if no Chromium starts here */
export function openPhotoTab() {
  return openTab(PAGE);
}
