/** The hook through which the node runs a wrapped app in a group, instead of gossiping it among friends. */
import type { Agent, Bowl, Effects, MarkedData, Path, Sign, Wire } from '../base/agent.ts';
import type { StaticSettings } from './effects/wrapped-agent-effect-router.ts';
import type { CheckedObject } from './object/options.ts';

/**
 * One run of a wrapped app, from a start to the next stop or restart: the handlers that both kinds of run implement,
 * among friends (`GossipRun`) and in a group.
 */
export interface WrappedRun {
  start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects;
  poke(command: MarkedData, bowl: Bowl): Effects;
  watch(path: Path, bowl: Bowl): Effects;
  leave(path: Path, bowl: Bowl): Effects;
  agent(wire: Wire, sign: Sign, bowl: Bowl): Effects;
  wake(wire: Wire, bowl: Bowl): Effects;
  peek(path: Path, bowl: Bowl): unknown;
  fail(error: Error, bowl: Bowl): Effects;
}

/** The arguments of `withGossip`, after validation. */
export interface Wrapped {
  readonly inner: Agent;
  readonly code: StaticSettings;
  /**
   * The object and its options, if `withGossip` was given a plain object instead of an agent. The field `inner` then
   * holds the agent that was generated for that object.
   */
  readonly target: CheckedObject | undefined;
}

/**
 * For each app that runs in a group, a factory for the handlers that replace those of gossip among friends
 * (`GossipRun`). The map's key is `bowl.run`, a token that lasts until the agent stops or restarts, and that other
 * wrappers leave unchanged.
 */
export const audiences: WeakMap<object, (wrapped: Wrapped) => WrappedRun> = new WeakMap();
