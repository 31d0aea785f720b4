/** automerge-repo: one document with a list of immutable strings. The first member is the server of the others. */
import { once } from 'node:events';
import { generateAutomergeUrl, ImmutableString, parseAutomergeUrl, Repo } from '@automerge/automerge-repo';
import { WebSocketClientAdapter, WebSocketServerAdapter } from '@automerge/automerge-repo-network-websocket';
import { NodeFSStorageAdapter } from '@automerge/automerge-repo-storage-nodefs';
import { WebSocketServer } from 'ws';
import { sendLines } from '../lib/lines.js';

/** @import { AddressInfo } from 'node:net' */
/** @import { AutomergeUrl, DocHandle } from '@automerge/automerge-repo' */
/** @import { Chat, Invite } from '../lib/types.d.mts' */
/** @typedef {DocHandle<{ messages: ImmutableString[] }>} Handle */

export const installs = ['@automerge/automerge-repo'];
export const setup = 'a list in one document, WebSockets to the first member, files';
export const signs = 'nothing';
export const encrypts = 'nothing';
export const stores = 'every member';

/** @param {Handle} handle @param {string} line */
function append(handle, line) {
  handle.change((doc) => void doc.messages.push(new ImmutableString(line)));
}

/** @type {Chat['member']} */
export async function member({ dir, onMessage }, invite) {
  const storage = new NodeFSStorageAdapter(dir);
  const { repo, handle, port } = await (invite === undefined ? create(storage) : join(storage, invite));
  for (const line of handle.doc().messages) onMessage(String(line));
  handle.on('change', ({ patches }) => {
    for (const patch of patches)
      if (patch.action === 'insert') for (const line of patch.values) onMessage(String(line));
  });
  return { invite: () => ({ port, key: handle.url }), send: (line) => append(handle, line), close: () => repo.flush() };
}

/** @param {NodeFSStorageAdapter} storage */
async function create(storage) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const repo = new Repo({ storage, network: [new WebSocketServerAdapter(/** @type {never} */ (server))] });
  /** @type {Handle} */
  const handle = repo.create({ messages: /** @type {ImmutableString[]} */ ([]) });
  return { repo, handle, port: /** @type {AddressInfo} */ (server.address()).port };
}

/** @param {NodeFSStorageAdapter} storage @param {Invite} invite */
async function join(storage, { port = 0, key }) {
  const adapter = new WebSocketClientAdapter(`ws://127.0.0.1:${port}`);
  const repo = new Repo({ storage, network: [adapter] });
  await new Promise((resolve) => adapter.once('peer-candidate', resolve));
  return { repo, handle: /** @type {Handle} */ (await repo.find(/** @type {AutomergeUrl} */ (key))), port };
}

/** @type {Chat['fill']} */
export const fill = async (dir, groups, count) => {
  const scratch = new Repo();
  /** @type {Handle} */
  const written = scratch.create({ messages: /** @type {ImmutableString[]} */ ([]) });
  await sendLines((line) => append(written, line), count);
  // Imported copies are stored compacted, which is the form that opens fastest.
  const bytes = /** @type {Uint8Array} */ (await scratch.export(written.url));
  const repo = new Repo({ storage: new NodeFSStorageAdapter(dir) });
  const urls = Array.from({ length: groups }, generateAutomergeUrl);
  for (const url of urls) repo.import(bytes, { docId: parseAutomergeUrl(url).documentId });
  await repo.flush();
  return urls;
};

/** @type {Chat['open']} */
export const open = async (dir, urls, latest) => {
  const repo = new Repo({ storage: new NodeFSStorageAdapter(dir) });
  const found = await Promise.all(urls.map((url) => repo.find(/** @type {AutomergeUrl} */ (url))));
  const lines = found.map((handle) => /** @type {Handle} */ (handle).doc().messages.slice(-latest).map(String));
  return { lines, close: () => undefined };
};
