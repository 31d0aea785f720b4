/**
 * What `withGossip` and the pals agent tell the host about an agent. No member is optional, so a new trait does not
 * compile until each kind of agent has a value for it. wrapper-host.ts has the other direction.
 */
import type { Agent, Bowl, Effect, Mark, MarkedData, WrappedObject } from './agent.ts';

export interface Traits {
  /** Loads the code that the agent needs on demand. The host awaits it before the first event. */
  readonly loadCode: () => Promise<unknown> | undefined;
  /** A mark has a `key`. */
  readonly hasItems: boolean;
  /** Every mark has a `key`. Versions order such messages, so none waits for a missing one. */
  readonly hasOnlyItems: boolean;
  /** The marks of the pokes that only end earlier data. A block stops them in neither direction. */
  readonly endingPokes: readonly string[];
  /** Starts to verify the signatures inside a payload, ahead of `readRumor`. */
  readonly preverify: (mark: Mark, payload: Uint8Array, bowl: Bowl) => readonly Promise<void>[];
  /** It has the option `presence`. */
  readonly hasPresence: boolean;
  /** Whether this event has `reply`. */
  readonly isRequest: (mark: Mark) => boolean;
  /** The marks with the option `notify`. */
  readonly notifyingMarks: readonly Mark[];
  /** The option of `withGossip`, with which the agent needs an outbox. */
  readonly passWaitMs: number | undefined;
  /** With `false`, a pal's backlog begins only at its first subscription. */
  readonly awaitsPals: boolean;
  /** It has operators or a target, and needs an event on `CLOSING_WIRE` before it stops. */
  readonly intercepts: boolean;
  /** Its target `waits`: a handler holds up only the next delivery, and a close waits for the handler. */
  readonly awaitsDeliveries: boolean;
  /** Set if it has a target. Copies the data of an event, including the instances of classes in them. */
  readonly snapshot: ((message: MarkedData) => unknown) | undefined;
  /** The `AgentParts` of the forms `events` and `marks`. */
  readonly parts: object | undefined;
  /** Set for a store or a class. */
  readonly wrapped: WrappedObject | undefined;
  /** The user's agent has `onWatch`, which may offer a message again. */
  readonly answersWatches: boolean;
  /** It has no `onAgent`, so messages reach the app only through `received$`. */
  readonly isHandlerless: boolean;
  /** Sees each poke of the app's handle during the call, before it waits in the queue. Never throws. */
  readonly noteCall: (command: MarkedData) => void;
  /**
   * Ends a run's operators.
   * @param dropped the commands that the agent has queued for itself, and will not get
   * @returns the reports of the messages that the close leaves undelivered or unsent
   */
  readonly giveUp: (run: object, dropped: readonly MarkedData[]) => readonly Effect[];
  /** Whether a poke may change who reads the apps' messages. Their earlier calls are then handled first. */
  readonly changesReaders: (command: MarkedData) => boolean;
}

export interface AgentWithTraits extends Agent {
  readonly traits: Traits;
}

/** The traits of an agent that does not come from `withGossip`. */
export const PLAIN_TRAITS: Traits = {
  loadCode: () => undefined,
  hasItems: false,
  hasOnlyItems: false,
  endingPokes: [],
  preverify: () => [],
  hasPresence: false,
  isRequest: () => false,
  notifyingMarks: [],
  passWaitMs: undefined,
  awaitsPals: true,
  intercepts: false,
  awaitsDeliveries: false,
  snapshot: undefined,
  parts: undefined,
  wrapped: undefined,
  answersWatches: false,
  isHandlerless: false,
  noteCall: () => undefined,
  giveUp: () => [],
  changesReaders: () => false,
};

/** The only reader of the public field `wrapped`. It decides, since an app's wrapper may copy or replace it alone. */
export function traitsOf(agent: Agent): Traits {
  // An app's own agent may have a field of this name.
  const { traits, wrapped } = agent as Partial<AgentWithTraits>;
  const own = typeof traits?.loadCode === 'function' ? traits : PLAIN_TRAITS;
  return own.wrapped === wrapped ? own : { ...own, wrapped };
}

/** False if a wrapper around `withGossip` has dropped the field `traits`. */
export function isFromWithGossip({ loadCode }: Traits): boolean {
  return loadCode !== PLAIN_TRAITS.loadCode;
}

export function withTraits(agent: Agent, changes: Partial<Traits>): AgentWithTraits {
  const traits = { ...traitsOf(agent), ...changes };
  return { ...agent, traits, ...(traits.wrapped && { wrapped: traits.wrapped }) };
}
