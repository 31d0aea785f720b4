/** The app with the long histories: cards in the smallest store, in a group. It runs in Node and in a tab. */

export const NAME = 'notebook';

/**
 * @param {Pick<typeof import('hearsay'), 'withGossip'>} hearsay
 * @param {{ intervalMs?: number }} [rules]
 */
export function notebookOf({ withGossip }, rules = {}) {
  let data = { cards: /** @type {readonly any[]} */ ([]) };
  const listeners = new Set();
  const state = {
    initial: data,
    get: () => data,
    set(/** @type {typeof data} */ next) {
      data = next;
      for (const listener of listeners) listener();
    },
    subscribe(/** @type {() => void} */ listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  /** Adds the card if it is missing. @param {string} id @param {(body: string) => string} change */
  const write = (id, change) => {
    const at = data.cards.findIndex((card) => card.id === id);
    const card = { id, body: change(data.cards[at]?.body ?? '') };
    state.set({ cards: at === -1 ? [...data.cards, card] : data.cards.with(at, card) });
  };
  return { state, write, agent: withGossip({}, { state, text: ['cards.*.body'], hops: 1, ...rules }) };
}

/** @param {readonly object[]} cards */
export function digestOf(cards) {
  let hash = 0;
  for (const text of cards.map((card) => JSON.stringify(card)))
    for (let at = 0; at < text.length; at += 1) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return `${cards.length}:${hash}`;
}

/**
 * Joins by a link, or opens the group again, and resolves once the store has the whole history.
 * @param {Pick<typeof import('hearsay'), 'withGossip'>} hearsay
 * @param {import('hearsay').HearsayNode} node
 * @param {{ link?: string | undefined, digest: string }} history
 */
export async function openNotebook(hearsay, node, { link, digest }) {
  const group = await (link === undefined ? node.group(NAME) : node.accept(link, { as: NAME }));
  const { state, agent, write } = notebookOf(hearsay);
  const app = await node.run(NAME, agent, { in: group });
  for (let seen; ; await new Promise((resume) => setTimeout(resume, 100))) {
    if (seen === state.get() || (link !== undefined && !app.status.isCaughtUp)) continue;
    seen = state.get();
    if (digestOf(seen.cards) === digest) return { app, state, write };
  }
}
