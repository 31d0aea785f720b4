/** One run of a wrapped app, among friends or in a group. Types only. */
import type { Agent, Bowl, Effects, MarkedData, Path, Sign, Wire, Mark, WrappedObject } from '../base/agent.ts';
import type { Traits } from '../base/traits.ts';
import type { MarkCodec } from '../marks/define-marks.ts';
import type { GossipConfig } from './config.ts';
import type { StaticSettings, Keyed } from './effects/route-effects.ts';
import type { InnerAgent } from './inner-agent.ts';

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

/** An extension whose run takes the place of a plain `GossipRun` among friends. */
interface RunPart {
  begin(inner: InnerAgent, code: StaticSettings, bowl: Bowl): WrappedRun;
}

/** The extension of an agent that was generated for a store or a class. */
export interface ObjectPart extends RunPart {
  /** For {@link Wrapped.target}. */
  readonly target: object;
  readonly wrapped: WrappedObject;
  /** Whether its calls name their authors, which rules out `pass`. */
  readonly needsAuthors: boolean;
  readonly isLogged: boolean;
}

/** The extension of an app whose marks have a `key`. */
export interface ItemsPart extends RunPart {
  readonly keyed: Keyed;
  /** The further pokes to which the app is open. */
  readonly pokes: readonly Mark[];
  /** See `Traits.endingPokes`. */
  readonly endingPokes: readonly Mark[];
  /** Resolves once `begin` works. */
  load(): Promise<void>;
  preverify(run: WrappedRun, mark: Mark, payload: Uint8Array): ReturnType<Traits['preverify']>;
}

/**
 * @returns `undefined` if no mark has a `key`
 * @throws HearsayError for a mark that this entry point cannot serve
 */
export type ItemsOf = (marks: MarkCodec, isDurable: boolean, isFiltered: boolean) => ItemsPart | undefined;
