/** `inPlace` among friends, as in the README. */
import * as hearsay from 'hearsay';
import * as z from 'zod';
import { friendsOf } from './hearsay/wrapped.js';

export { encrypts, installs, signs, stores } from './hearsay/wrapped.js';
export const setup =
  '`inPlace` on an object with a growing list, with zod and `snapshot`. The app calls its own method';

export const member = friendsOf(hearsay, async (node, onMessage) => {
  const list = {
    lines: /** @type {string[]} */ ([]),
    add(/** @type {string} */ line) {
      this.lines.push(line);
      onMessage(line);
    },
  };
  const shared = hearsay.withGossip(list, {
    inPlace: true,
    methods: { add: z.string() },
    reset: () => (list.lines = []),
    existing: 'discard',
    snapshot: { save: () => list.lines, load: (lines) => (list.lines = lines) },
    hops: 1,
  });
  await node.run('list', shared);
  return (line) => list.add(line);
});
