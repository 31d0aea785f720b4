import { tabNode, withGossip } from 'hearsay';
import { zustandState } from 'hearsay/stores';
import * as z from 'zod';
import { COLUMNS, useBoard } from './store.ts';

const name = localStorage.getItem('name') ?? (prompt('What is your name?')?.trim().slice(0, 16) || 'Somebody');
localStorage.setItem('name', name);
const relay = import.meta.env.VITE_RELAY ?? 'ws://127.0.0.1:7700';
const tab = tabNode({ dir: 'board', name, keepers: [relay] });

const shared = withGossip(useBoard, {
  state: zustandState(['cards']),
  schemas: { 'cards.*': z.object({ id: z.string(), title: z.string(), column: z.enum(COLUMNS) }) },
  existing: 'share',
});
export const app = tab.run('board', shared, { in: 'board' });

export async function invite(): Promise<string> {
  const link = await tab.use(async (node) => (await node.group('board')).invite());
  return `${location.origin}${location.pathname}#${link}`;
}

export const hasOthers = (): Promise<boolean> => tab.use(async (node) => (await node.group('board')).people.length > 1);

/** Joins a friend's board, as soon as that friend is online. */
export async function join(link: string): Promise<void> {
  await tab.use((node) => node.accept(link, { as: 'board', wait: true }));
  history.replaceState(null, '', location.pathname);
}
