/** One person with a shared board, in a process of its own. Each figure is the CPU time of all its threads. */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import process from 'node:process';
import { cardsOf, digestOf, editOf, keyOf, NOTE } from './board.js';
import { serve } from './child.js';

/** @import { Card, Edit } from './board.js' */
/** @typedef {{ module: string, checkout?: string, inGroup?: boolean, isOld?: boolean }} System */
/** @typedef {{ dir: string, invite?: string, isBulk?: boolean }} Place `isBulk`: it writes a history, unmeasured */
/**
 * @typedef {object} Board
 * @property {() => readonly Card[]} cards
 * @property {(cards: readonly Card[]) => unknown} add
 * @property {(edit: Edit) => unknown} edit
 * @property {(at: number, text: string) => unknown} type
 * @property {() => unknown} saved
 * @property {() => unknown} [written] waits for the change just made, where that costs less than `saved`
 * @property {() => string | Promise<string>} invite
 * @property {() => { bytes: number, sets?: number }} traffic
 * @property {() => unknown} close
 */
/** @typedef {(system: System) => Promise<(place: Place) => Promise<Board>>} OpenBoard imports a system, unmeasured */

let checks = 0;
const { verify } = crypto;
crypto.verify = /** @type {never} */ (
  (/** @type {unknown[]} */ ...given) => ((checks += 1), Reflect.apply(verify, crypto, given))
);
syncBuiltinESMExports();

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** @type {Board} */
let board;

/** Each is saved at once. @param {number} count @param {(n: number) => unknown} step */
async function msPerStep(count, step, warmUp = count) {
  let before = 0;
  for (let n = 0; n < warmUp + count; n += 1) {
    if (n === warmUp) before = cpuMs();
    step(n);
    await (board.written ?? board.saved)();
  }
  return (cpuMs() - before) / count;
}

export const person = {
  /** Ends once the board can be read, and a newcomer has stored all of it. @param {System & Place} given */
  async open(given) {
    /** @type {{ load: OpenBoard }} */
    const { load } = await import(`../systems/stores/${given.module}.js`);
    const open = await load(given);
    const before = cpuMs();
    board = await open(given);
    const digest = digestOf(board.cards());
    return { ms: cpuMs() - before, digest, checks, ...board.traffic() };
  },
  /** @param {{ cards: number, changes: number }} size */
  async write({ cards, changes }) {
    const all = cardsOf(cards);
    for (let at = 0; at < cards; at += 100) await (board.add(all.slice(at, at + 100)), board.saved());
    for (let n = 0; n < changes; n += 1) {
      board.edit(editOf(n, cards));
      // A store shares an edit in a microtask, so each is a change of its own.
      await (n % 200 === 199 ? board.saved() : undefined);
    }
    await board.saved();
    return digestOf(board.cards());
  },
  /** @param {{ cards: number, changes: number, count: number, warmUp?: number }} size */
  edit: ({ cards, changes, count, warmUp }) => msPerStep(count, (n) => board.edit(editOf(changes + n, cards)), warmUp),
  /** @param {number} count */
  async type(count) {
    await (board.type(0, NOTE), board.saved());
    return msPerStep(count, (n) => board.type(keyOf(n).at, keyOf(n).key));
  },
  invite: () => board.invite(),
  stop: async () => void (await board?.close()),
};

serve(person);
