/** `state` among friends. */
import * as hearsay from 'hearsay';
import { zustandState } from 'hearsay/stores';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { friendsOf } from './hearsay/wrapped.js';

export { encrypts, installs, stores } from './hearsay/wrapped.js';
export const setup = '`state` on a Zustand store with a growing list, and zod. The edits of one turn are one change';
export const signs = 'each change';

export const member = friendsOf(hearsay, async (node, onMessage) => {
  const store = createStore(() => ({ lines: /** @type {readonly string[]} */ ([]) }));
  store.subscribe(({ lines }, before) => {
    let same = 0;
    while (same < lines.length && lines[same] === before.lines[same]) same += 1;
    for (const line of lines.slice(same)) onMessage(line);
  });
  const state = zustandState(['lines']);
  await node.run('list', hearsay.withGossip(store, { state, schemas: { 'lines.*': z.string() }, existing: 'share' }));
  return (line) => store.setState(({ lines }) => ({ lines: [...lines, line] }));
});
