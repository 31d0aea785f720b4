/** y-websocket: a Y.Array of strings. Its server runs in the process of the first member, so its CPU counts. */
import { once } from 'node:events';
// 0.1.1 is its last release for Yjs 13. 0.1.5 mixes two prereleases of Yjs 14, and applies no update.
import { setPersistence, setupWSConnection } from '@y/websocket-server/utils';
import { WebSocket, WebSocketServer } from 'ws';
import { LeveldbPersistence } from 'y-leveldb';
import { WebsocketProvider } from 'y-websocket';
import * as Y from 'yjs';
import { groupNames, sendLines } from '../lib/lines.js';

/** @import { AddressInfo } from 'node:net' */
/** @import { Chat } from '../lib/types.d.mts' */

export const installs = ['yjs', 'y-websocket', 'y-leveldb'];
export const setup = 'a `Y.Array`, and a server with LevelDB whose CPU counts';
export const signs = 'nothing';
export const encrypts = 'nothing';
export const stores = 'the server, and tabs';

/** @type {Chat['member']} */
export async function member({ dir, onMessage }, invite) {
  const port = invite?.port ?? (await startServer(dir));
  const doc = new Y.Doc();
  const list = doc.getArray('messages');
  list.observe(({ delta }) => {
    for (const { insert = [] } of delta) for (const line of /** @type {string[]} */ (insert)) onMessage(line);
  });
  const options = { WebSocketPolyfill: /** @type {never} */ (WebSocket), disableBc: true };
  const provider = new WebsocketProvider(`ws://127.0.0.1:${port}`, 'chat', doc, options);
  await new Promise((resolve) => provider.once('sync', resolve));
  return { invite: () => ({ port }), send: (line) => list.push([line]), close: () => provider.destroy() };
}

/** Resolves with the port. @param {string} dir */
async function startServer(dir) {
  const disk = new LeveldbPersistence(dir);
  setPersistence({
    provider: disk,
    bindState: (name, doc) =>
      void doc.on('update', (/** @type {Uint8Array} */ update) => disk.storeUpdate(name, update)),
    writeState: async () => undefined,
  });
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', setupWSConnection);
  await once(server, 'listening');
  return /** @type {AddressInfo} */ (server.address()).port;
}

/** @type {Chat['fill']} */
export const fill = async (dir, groups, count) => {
  const doc = new Y.Doc();
  await sendLines((line) => doc.getArray('messages').push([line]), count);
  const disk = new LeveldbPersistence(dir);
  // One update for each document, as after y-leveldb's own compaction.
  for (const name of groupNames(groups)) await disk.storeUpdate(name, Y.encodeStateAsUpdate(doc));
  await disk.destroy();
  return groupNames(groups);
};

/** @type {Chat['open']} */
export const open = async (dir, names, latest) => {
  const disk = new LeveldbPersistence(dir);
  const docs = await Promise.all(names.map((name) => disk.getYDoc(name)));
  return { lines: docs.map((doc) => doc.getArray('messages').slice(-latest)), close: () => disk.destroy() };
};
