import { Awareness, removeAwarenessStates } from 'y-protocols/awareness';
import type * as Y from 'yjs';

/**
 * The awareness of a document, under the document's client at any time. Yjs replaces a client id that somebody else
 * has used, such as one that the app gives to each user. Editors take every other client for somebody else.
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
