/** Lets the node give a wrapped app another audience than friends: a group. */
import type { Agent, Bowl, Effects, MarkedData, Path, Sign, Wire } from '../base/agent.ts';
import type { StaticSettings } from './effects/route-effects.ts';
import type { CheckedObject } from './object/options.ts';

/** One run of a wrapped app: the handlers that every audience has. */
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

/** What `withGossip` was given. */
export interface Wrapped {
  readonly inner: Agent;
  readonly code: StaticSettings;
  /** Set if `inner` stands for an object. */
  readonly target: CheckedObject | undefined;
}

/** By `bowl.run`, which other wrappers leave alone: makes the run, in place of one among friends. */
export const audiences: WeakMap<object, (wrapped: Wrapped) => WrappedRun> = new WeakMap();
