/** Hides what `withGossip` has saved from an agent that now runs without it. */
import type { Agent } from '../../../base/agent.ts';
import type { SavedAgent } from '../../../store/store.ts';

const WRAPPER_PREFIX = '/~/gossip/';

/** The hidden values stay on disk: they include the user's `tell`, which must hold again if the wrapper returns. */
export function visibleState({ onRumor }: Agent, state: SavedAgent | undefined): SavedAgent | undefined {
  if (state === undefined || onRumor !== undefined) return state;
  return { ...state, saved: withoutWrapper(state.saved), timers: withoutWrapper(state.timers) };
}

function withoutWrapper<V>(all: ReadonlyMap<string, V>): ReadonlyMap<string, V> {
  return new Map([...all].filter(([name]) => !name.startsWith(WRAPPER_PREFIX)));
}
