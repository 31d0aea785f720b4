/** The same app in both forms: a list to which people add words. */
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { withGossip, type GossipStore, type SharingOptions } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { List } from '../object/shared.ts';

export const FORMS = ['state', 'inPlace'] as const;

export interface Words {
  readonly agent: GossipStore;
  add(word: string): void;
  reverse(): void;
  all(): readonly string[];
}

export function wordsIn(
  form: (typeof FORMS)[number],
  sharing: SharingOptions = {},
  earlier: readonly string[] = [],
): Words {
  if (form === 'state') {
    const store = createStore(() => ({ words: [] as readonly string[] }));
    const all = () => store.getState().words;
    store.setState({ words: earlier });
    return {
      agent: withGossip(store, {
        state: zustandState(['words']),
        schemas: { 'words.*': z.string() },
        existing: 'share',
        hops: 1,
        ...sharing,
      }),
      add: (word) => store.setState({ words: [...all(), word] }),
      reverse: () => store.setState({ words: all().toReversed() }),
      all,
    };
  }
  const list = new List();
  list.load(earlier);
  const agent = withGossip(list, {
    methods: { addOnce: z.string(), reverse: z.undefined() },
    reset: () => list.load([]),
    snapshot: { save: () => list.items, load: (items) => list.load(items) },
    adopt: () => list.items.map((item) => ['addOnce', item]),
    inPlace: true,
    hops: 1,
    ...sharing,
  });
  return {
    agent: agent as never,
    add: (word) => list.addOnce(word),
    reverse: () => list.reverse(),
    all: () => list.items,
  };
}
