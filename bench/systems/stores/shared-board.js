/** The board as a Zustand store under hearsay, for Node and for a tab. */
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';

/** @import { Card } from '../../lib/board.js' */

const card = z.object({ id: z.string(), title: z.string(), column: z.string(), done: z.boolean() });

/**
 * @param {Pick<typeof import('hearsay'), 'withGossip'> & Pick<typeof import('hearsay/stores'), 'zustandState'>} build
 * @param {object} options more options of `withGossip`
 */
export function sharedBoard({ withGossip, zustandState }, options, immutable = false) {
  const store = createStore(() => ({ cards: /** @type {readonly Card[]} */ ([]), note: '' }));
  const state = { ...zustandState({ cards: [], note: '' })(store), immutable };
  return {
    store,
    shared: withGossip(store, { state, schemas: { 'cards.*': card }, existing: 'share', hops: 1, ...options }),
  };
}
