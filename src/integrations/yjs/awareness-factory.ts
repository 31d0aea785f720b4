/**
 * Creates a Yjs awareness, the object that holds each user's cursor, whose client id changes whenever Yjs gives its
 * document a new one.
 */
import { Awareness, removeAwarenessStates } from 'y-protocols/awareness';
import type * as Y from 'yjs';

/**
 * Yjs replaces a document's client id when it finds that another client has used it, such as a fixed id per user. The
 * awareness must follow, because editors take every other client id for another person.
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
