/** A store of one text and some cards, for whole nodes. */
import { createStore } from 'zustand/vanilla';
import { withGossip, type StateOptions } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';

export function notes(options: Partial<StateOptions<object>> = { text: ['body'] }, wrap = withGossip) {
  const store = createStore(() => ({ body: '', cards: [] as string[], x: 0 }));
  const agent = wrap(store as object, {
    state: zustandState(['body', 'cards', 'x'])(store as never),
    hops: 1,
    ...options,
  });
  const type = (key: string, at = Infinity): void =>
    store.setState(({ body }) => ({ body: body.slice(0, at) + key + body.slice(at) }));
  return { agent, store, type, now: () => store.getState() };
}
