/** One run of a wrapped app, among friends or in a group. Types only. */
import type { Agent, Bowl, Effects, MarkedData, Path, Sign, Wire } from '../base/agent.ts';
import type { GossipConfig } from './config.ts';
import type { StaticSettings } from './effects/route-effects.ts';

/**
 * The event handlers of a wrapped app, from a start to the next stop or restart. `GossipRun` implements them for gossip
 * among friends, and a runner for an app in a group.
 */
export interface WrappedRun {
  /** Missing in a group, whose config cannot change. */
  readonly config?: GossipConfig;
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
export interface Wrapped<Target> {
  readonly inner: Agent;
  readonly code: StaticSettings;
  /** Set if `withGossip` wraps an object. `inner` is then the agent that was generated for it. */
  readonly target: Target | undefined;
}

/** `WrapperHost.beginRun`. */
export type BeginRun<Target> = (wrapped: Wrapped<Target>) => WrappedRun;
