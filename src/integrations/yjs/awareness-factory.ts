/**
 * Creates a Yjs awareness, the object that holds each user's cursor, whose client id changes whenever Yjs gives its
 * document a new one.
 */
import { Awareness, removeAwarenessStates } from 'y-protocols/awareness';
import type * as Y from 'yjs';

/**
 * Creates a Yjs `Awareness`, which holds each user's cursor, and keeps its client id equal to the document's. Yjs gives
 * a document a new client id when it finds that another client has used the same one, as happens if an app assigns a
 * fixed id to each user. If the two ids differed, text editors would show the user's own cursor as another person's.
 */
export function awarenessOf(doc: Y.Doc): Awareness {
  const awareness = new Awareness(doc);
  doc.on('afterTransactionCleanup', () => {
    const { clientID: before } = awareness;
    if (doc.clientID === before) return;
    const state = awareness.getLocalState();
    removeAwarenessStates(awareness, [before], 'local');
    awareness.meta.delete(before);
    awareness.clientID = doc.clientID;
    awareness.setLocalState(state);
  });
  return awareness;
}
