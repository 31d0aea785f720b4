/** Yjs: an array of maps, and a text. A move is a deletion and an insertion, since Yjs has no other. */
import { fileDocument } from './file-document.js';

/** @import { Card } from '../../lib/board.js' */

/** @type {import('../../lib/store-person.js').OpenBoard} */
export async function load() {
  const Y = await import('yjs');
  return async (place) => {
    const doc = new Y.Doc();
    const list = /** @type {import('yjs').Array<import('yjs').Map<unknown>>} */ (doc.getArray('cards'));
    const mapOf = (/** @type {object} */ card) => new Y.Map(Object.entries(card));
    const { append, ...file } = fileDocument(place, {
      load: (bytes) => Y.applyUpdateV2(doc, bytes),
      save: () => Y.encodeStateAsUpdateV2(doc),
    });
    doc.on('update', append);
    return {
      ...file,
      cards: () => /** @type {Card[]} */ (list.toJSON()),
      add: (cards) => list.push(cards.map(mapOf)),
      edit: (edit) =>
        doc.transact(() => {
          if (edit.type === 'add') return list.push([mapOf(edit.card)]);
          const card = list.get(edit.at);
          if (edit.type === 'set') return card.set(edit.field, edit.value);
          if (edit.type === 'tick') return card.set('done', !card.get('done'));
          const fields = card.toJSON();
          list.delete(edit.at);
          return edit.type === 'move' && list.insert(edit.to, [mapOf(fields)]);
        }),
      type: (at, text) => doc.getText('note').insert(at, text),
    };
  };
}
