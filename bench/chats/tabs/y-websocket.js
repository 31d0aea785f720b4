/** y-websocket in a browser tab, with y-indexeddb. */
import { IndexeddbPersistence } from 'y-indexeddb';
import { WebsocketProvider } from 'y-websocket';
import * as Y from 'yjs';

/** @type {import('../../lib/types.d.mts').JoinInTab} */
export async function join({ port }, onCount) {
  const doc = new Y.Doc();
  const list = doc.getArray('messages');
  await new IndexeddbPersistence('tab', doc).whenSynced;
  list.observe(() => onCount(list.toArray().length));
  new WebsocketProvider(`ws://127.0.0.1:${port}`, 'chat', doc);
}
