/** Classifies the inputs of the gossip core for its shell. */
import { TOMBSTONE_RUMOR } from '../marks/reserved-paths.ts';
import type { GossipConfig } from './config.ts';
import type { Input } from './core/inputs-and-effects.ts';
import type { Body } from './rumor/decode-body.ts';

export type Publication = Extract<Input<Body>, { type: 'Published' }>;

/** The core keeps nothing of a message, unless it holds that for a proxy or quarantines it. */
export function leavesState(input: Input<Body>, effects: readonly unknown[], { pass }: GossipConfig): boolean {
  if (input.type === 'RumorHeard') return effects.length > 0;
  return input.type !== 'Published' || pass !== false;
}

/** Under `pass`, an item that changes its audience first publishes a tombstone. */
export function isAppsMessage(input: Input<Body>): input is Publication {
  return input.type === 'Published' && input.body.shown.mark !== TOMBSTONE_RUMOR;
}
