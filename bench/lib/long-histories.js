/** Writes a long history of the notebook into a node's directory. Each function resolves with the final cards. */
import { applied, cardsOf, editOf } from './board.js';
import { built } from './built.js';
import { NAME, notebookOf } from './notebook.js';
import { BACKSPACE, keysOf, KEYS_A_DAY, KEY_GAP_MS, pressed } from './typist.js';

/** @import { HearsayNode } from 'hearsay' */
/** @typedef {typeof import('hearsay')} Hearsay */

const { changeText, defaultsFor, STATE_MARK } = await built('extensions/replicas/state/changes');
const { coalesce } = await built('extensions/replicas/state/coalesce');
const { addressOf, Rank } = await built('extensions/replicas/state/tree-node');
const { Tree } = await built('extensions/replicas/state/tree');
const { encode, hash } = await built('extensions/replicas/layer/values');

const KEYS_A_CHANGE = 30_000 / KEY_GAP_MS;
const CARDS = addressOf(addressOf('', 'state'), 'cards');

/** @param {Hearsay} hearsay @param {HearsayNode} node @param {number} changes */
export async function writeBoard(hearsay, node, changes) {
  const { state, agent } = notebookOf(hearsay, { intervalMs: 0 });
  const app = await node.run(NAME, agent, { in: await node.group(NAME) });
  state.set({ cards: cardsOf(200) });
  for (let n = 0; n < changes; n += 1) {
    await (n % 100 === 0 ? app.saved() : undefined);
    const { cards } = state.get();
    state.set({ cards: applied(cards, editOf(n, cards.length)) });
  }
  await app.saved();
  return state.get().cards;
}

/**
 * A note for each day, in the changes that lone typing makes. They go past the store, which would take an hour.
 * @param {Hearsay} hearsay @param {HearsayNode} node @param {number} days
 */
export async function writeTyping({ withGossip }, node, days) {
  const writer = withGossip({ [STATE_MARK]() {} }, { methods: { [STATE_MARK]: Object }, hops: 1 });
  const app = await node.run(NAME, writer, { in: await node.group(NAME) });
  const log = (/** @type {string} */ text) => app.poke(STATE_MARK, { id: hash(text), at: 0, of: 1, text });
  await log(defaultsFor(new Tree(), { cards: [] }).text);
  const cards = [];
  for (let day = 1; day <= days; day += 1) {
    const card = { id: `day ${day}`, body: keysOf(day).reduce(pressed, '') };
    await Promise.all(changesOf(day, card.id).map((steps) => log(changeText(Rank.edit, steps))));
    cards.push(card);
  }
  return cards;
}

/** @param {number} day @param {string} id */
function changesOf(day, id) {
  const key = `0#${JSON.stringify(id)}`;
  const address = addressOf(addressOf(CARDS, key), 'body');
  const session = hash(id);
  /** @type {number[]} */
  const shown = [];
  let typed = 0;
  const steps = keysOf(day).map((letter) => {
    if (letter === BACKSPACE) return ['cut', address, session, shown.pop(), 1];
    const after = shown.length === 0 ? 'start' : [session, shown.at(-1)];
    shown.push(typed);
    return ['type', address, session, typed++, letter, after];
  });
  const changes = [[['put', CARDS, key, encode({ id, body: '' }), 'end']]];
  for (let at = 0; at < KEYS_A_DAY; at += KEYS_A_CHANGE)
    changes.push(coalesce(new Tree(), steps.slice(at, at + KEYS_A_CHANGE)));
  return changes;
}
