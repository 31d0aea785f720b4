/** A list of lines in a store under `state`, among friends. */
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { friendsOf } from './wrapped.js';

/** @param {typeof import('hearsay')} hearsay @param {typeof import('hearsay/stores')} stores */
export function editorsOf(hearsay, { zustandState }) {
  return friendsOf(hearsay, async (node, onMessage) => {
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
}
