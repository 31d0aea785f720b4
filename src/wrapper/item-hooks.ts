/** The calls of `GossipRun` into the code of items, which only an app with a keyed mark loads. Types only. */
import type { Bowl, Effect, FactEffect } from '../base/agent.ts';
import type { PeerId, RumorId } from '../base/ids.ts';
import type { GossipEffect, Input } from './core/inputs-and-effects.ts';
import type { NewMessage } from './effects/backpressure.ts';
import type { Body, Carried, Codecs } from './rumor/decode-body.ts';

/** A command that has passed all checks, and so cannot fail. */
export interface CheckedCommand {
  readonly publishes?: NewMessage;
  /** `result` is the value of the app's promise. */
  readonly perform: (bowl: Bowl) => { readonly effects: readonly Effect[]; readonly result?: unknown };
}

export interface ItemHooks extends NonNullable<Codecs['items']> {
  /** Handles a rumor in place of the agent. */
  take(id: RumorId, carried: Carried, hops: number, bowl: Bowl): void;
  /**
   * Checks a fact of the agent. `undefined` unless it concerns items.
   * @throws HearsayError for an invalid command
   */
  check(fact: FactEffect, bowl: Bowl): CheckedCommand | undefined;
  /** Where this node has passed the item's earlier version. */
  proxyOf(body: Body): PeerId | undefined;
  /** Sees each step of the gossip core. */
  follow(input: Input<Body>, effects: readonly GossipEffect<Body>[]): void;
}
