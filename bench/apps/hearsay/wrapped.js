/** A list of lines under `withGossip`, among friends who all know each other, or in a group. */
import * as z from 'zod';
import { durabilityOption } from '../../lib/durability.js';

/** @import { HearsayNode } from 'hearsay' */
/** @import { Chat } from '../../lib/types.d.mts' */
/** @typedef {Pick<typeof import('hearsay'), 'createNode' | 'withGossip'>} Hearsay */
/** @typedef {(node: HearsayNode, onMessage: (line: string) => void) => Promise<(line: string) => unknown>} Run */

export const installs = ['hearsay'];
export const signs = 'each call';
export const encrypts = 'links';
export const stores = 'every member';

/**
 * @param {Hearsay} hearsay
 * @param {Run} run starts the app, and resolves with its way to add a line
 * @returns {Chat['member']}
 */
export function friendsOf({ createNode }, run) {
  return async ({ dir, onMessage }) => {
    const node = await createNode({ dir, listen: 'ws://127.0.0.1:0', direct: false, ...durabilityOption() });
    return {
      send: await run(node, onMessage),
      invite: async () => ({ link: await node.pals.invite() }),
      dial: ({ link = '' }) => node.pals.redeem(link),
      close: () => node.close(),
    };
  };
}

/**
 * @param {Hearsay} hearsay
 * @param {(line: string) => void} onMessage also gets the lines of each replay
 * @param {number} [maxLines] the list drops its oldest lines beyond this many
 */
export function wrappedList({ withGossip }, onMessage, maxLines = Infinity) {
  /** @type {string[]} */
  let lines = [];
  const add = (/** @type {string} */ line) => {
    if (lines.push(line) > maxLines) lines.shift();
    onMessage(line);
  };
  const snapshot = { save: () => lines, load: (/** @type {string[]} */ saved) => void (lines = saved) };
  return withGossip(
    { add },
    { methods: { add: z.string() }, reset: () => (lines = []), adopt: () => [], snapshot, hops: 1 },
  );
}

/** @param {Hearsay} hearsay @param {number} [maxLines] */
export function callersOf(hearsay, maxLines) {
  return friendsOf(
    hearsay,
    async (node, onMessage) => (await node.run('list', wrappedList(hearsay, onMessage, maxLines))).call.add,
  );
}
