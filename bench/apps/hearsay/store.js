/** Lines in a store under `state`, among friends: a list of strings or of cards, or cards that are keyed by id. */
import process from 'node:process';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { friendsOf } from './wrapped.js';

/** Carries the name of a shape to the measured processes. */
export const SHAPE_VARIABLE = 'HEARSAY_SHAPE';

const CARD = z.object({ id: z.string(), title: z.string(), column: z.string(), done: z.boolean() });
const cardOf = (/** @type {string} */ title) => ({ id: crypto.randomUUID(), title, column: 'todo', done: false });
/** @type {Record<string, { empty: object, schema: z.ZodType, add(all: any, line: string): object }>} */
const SHAPES = {
  lines: { empty: [], schema: z.string(), add: (all, line) => [...all, line] },
  cards: { empty: [], schema: CARD, add: (all, line) => [...all, cardOf(line)] },
  records: { empty: {}, schema: CARD, add: (all, line, card = cardOf(line)) => ({ ...all, [card.id]: card }) },
};

/** @param {any} now @param {any} before @returns {any[]} the items from the first one that differs */
function newIn(now, before) {
  if (!Array.isArray(now)) return Object.keys(now).flatMap((id) => (id in before ? [] : now[id]));
  let same = 0;
  while (same < now.length && now[same] === before[same]) same += 1;
  return now.slice(same);
}

/** @param {typeof import('hearsay')} hearsay @param {typeof import('hearsay/stores')} stores */
export function editorsOf(hearsay, { zustandState }) {
  return friendsOf(hearsay, async (node, onMessage) => {
    const shape = SHAPES[process.env[SHAPE_VARIABLE] ?? 'lines'];
    if (shape === undefined) throw new Error(`The shape must be one of: ${Object.keys(SHAPES).join(', ')}.`);
    const store = createStore(() => ({ lines: shape.empty }));
    store.subscribe(({ lines }, before) => {
      for (const item of newIn(lines, before.lines)) onMessage(item.title ?? item);
    });
    const state = zustandState(['lines']);
    await node.run(
      'list',
      hearsay.withGossip(store, { state, schemas: { 'lines.*': shape.schema }, existing: 'share', hops: 1 }),
    );
    return (line) => store.setState(({ lines }) => ({ lines: shape.add(lines, line) }));
  });
}
