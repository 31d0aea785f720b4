/** Loro: a movable list of maps, and a text. Its snapshot has the whole history. */
import { fileDocument } from './file-document.js';

/** @import { Card } from '../../lib/board.js' */

/** @type {import('../../lib/store-person.js').OpenBoard} */
export async function load() {
  const { LoroDoc, LoroMap } = await import('loro-crdt');
  return async (place) => {
    const doc = new LoroDoc();
    const { append, ...file } = fileDocument(place, {
      load: (bytes) => void doc.import(bytes),
      save: () => doc.export({ mode: 'snapshot' }),
    });
    const [list, note] = [doc.getMovableList('cards'), doc.getText('note')];
    const push = (/** @type {Card} */ card) => {
      const map = list.pushContainer(new LoroMap());
      for (const [field, value] of Object.entries(card)) map.set(field, value);
    };
    const cardAt = (/** @type {number} */ at) => /** @type {import('loro-crdt').LoroMap} */ (list.get(at));
    const unsubscribe = doc.subscribeLocalUpdates(append);
    return {
      ...file,
      cards: () => list.toJSON(),
      add: (cards) => (cards.forEach(push), doc.commit()),
      edit(edit) {
        if (edit.type === 'add') push(edit.card);
        else if (edit.type === 'remove') list.delete(edit.at, 1);
        else if (edit.type === 'move') list.move(edit.at, edit.to);
        else if (edit.type === 'set') cardAt(edit.at).set(edit.field, edit.value);
        else cardAt(edit.at).set('done', !cardAt(edit.at).get('done'));
        doc.commit();
      },
      type: (at, text) => (note.insert(at, text), doc.commit()),
      close: () => (unsubscribe(), file.close()),
    };
  };
}
