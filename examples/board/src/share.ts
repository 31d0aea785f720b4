import { share } from 'hearsay/share';
import { zustandState } from 'hearsay/stores';
import * as z from 'zod/mini';
import { COLUMNS, useBoard } from './store.ts';
import { update } from './update.ts';

const card = z.object({ id: z.string(), title: z.string(), note: z.optional(z.string()), column: z.enum(COLUMNS) });

export const { app } = share({
  name: 'board',
  relay: import.meta.env.VITE_RELAY ?? 'ws://127.0.0.1:7700',
  node: { direct: false }, // Everything goes through the relay.
  store: useBoard,
  state: zustandState(['cards']),
  schemas: { 'cards.*': card },
  text: ['cards.*.title', 'cards.*.note'],
  update,
});
