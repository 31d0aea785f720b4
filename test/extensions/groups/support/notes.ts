/** A store with a note and cards, which a member of a `Family` runs in the group "board". */
import { createStore } from 'zustand/vanilla';
import type { AgentEvent } from '../../../../src/base/agent.ts';
import { withGossip } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import type { Family, Storage } from '../invites/personal/family.ts';

export async function notesAt(family: Family, { node, board }: Storage, wrap = withGossip) {
  const store = createStore(() => ({ note: '', cards: [] as { id: string; title: string }[] }));
  const agent = wrap(store, { state: zustandState(['note', 'cards']), text: ['note'] });
  const app = await family.until(node.run('notes', agent, { in: board }));
  const events: AgentEvent[] = [];
  app.events$.subscribe((event) => events.push(event));
  return {
    app,
    events,
    get data() {
      return store.getState();
    },
    /** All keys but the first are held. */
    async type(text: string): Promise<void> {
      for (const key of text) {
        store.setState(({ note }) => ({ note: note + key }));
        await family.pass(100);
      }
    },
    add(title: string): Promise<void> {
      store.setState(({ cards }) => ({ cards: [...cards, { id: title.toLowerCase(), title }] }));
      return family.until(app.saved());
    },
  };
}

/** The options of a start whose clock is wrong by this many days. */
export function wrongBy({ time }: Family, days: number) {
  const clock = time.clockOf(0);
  return { clock: { ...clock, now: () => clock.now() + days * 86_400_000 } };
}
