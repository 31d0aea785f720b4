/** automerge-repo in a browser tab, with IndexedDB. */
import { WebSocketClientAdapter } from '@automerge/automerge-repo-network-websocket';
import { IndexedDBStorageAdapter } from '@automerge/automerge-repo-storage-indexeddb';
import { initializeWasm, Repo } from '@automerge/automerge-repo/slim';
import wasm from '@automerge/automerge/automerge.wasm';

/** @type {import('../../lib/types.d.mts').JoinInTab} */
export async function join({ port, key }, onCount) {
  await initializeWasm(wasm);
  const adapter = new WebSocketClientAdapter(`ws://127.0.0.1:${port}`);
  const repo = new Repo({ network: [adapter], storage: new IndexedDBStorageAdapter() });
  await new Promise((resolve) => adapter.once('peer-candidate', resolve));
  const handle = /** @type {import('../automerge.js').Handle} */ (await repo.find(/** @type {never} */ (key)));
  onCount(handle.doc().messages.length);
  handle.on('change', ({ doc }) => onCount(doc.messages.length));
}
