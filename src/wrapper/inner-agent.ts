/** The agent inside `withGossip`. Its hooks have symbols, since an app's agent may have methods of any name. */
import type { Agent, Bowl, Effect, Effects, MarkedData, Sign } from '../base/agent.ts';
import { HearsayError } from '../base/errors.ts';
import type { PeerId } from '../base/ids.ts';

/** The `src` of a message whose neighbour is not known. */
export const UNKNOWN_SENDER = '0'.repeat(64) as PeerId;

/** The hook of an item or a reply, which is listed only once `incoming` has let it through. */
export const LET_THROUGH: unique symbol = Symbol('letThrough');

export type Fact = Extract<Sign, { type: 'fact' }> & {
  /** Set for an event in an open network. */
  readonly ageMs?: number;
  readonly [LET_THROUGH]?: (message: MarkedData) => boolean;
};

export const ON_PUBLISH: unique symbol = Symbol('onPublish');
export const ON_MESSAGE: unique symbol = Symbol('onMessage');
export const ON_COMMAND: unique symbol = Symbol('onCommand');
export const ON_GIVE_UP: unique symbol = Symbol('onGiveUp');

/** Sees each output of `incoming` for one rumor, just before the agent does. */
export type NoteOutput = (output: MarkedData, bowl: Bowl) => void;

export interface InnerAgent extends Agent {
  /** Gives the effects of `app.publish`, in place of the message itself. */
  readonly [ON_PUBLISH]?: (message: Effect, bowl: Bowl) => readonly Effect[];
  /** Sees each command for items that comes from the app's handle. */
  readonly [ON_COMMAND]?: (command: unknown, bowl: Bowl) => void;
  /** See `Traits.giveUp`. */
  [ON_GIVE_UP]?(run: object, dropped: readonly MarkedData[]): readonly Effect[];
  /** Takes a rumor in place of `onAgent`, and reports to `received$` what the agent gets of it. */
  readonly [ON_MESSAGE]?: (fact: Fact, hops: number, bowl: Bowl, noteOutput?: NoteOutput) => Effects;
}

/** The host has not loaded an agent's code, since a wrapper has dropped the field that asks for it. */
export function fieldsMissing(agent: string): HearsayError {
  const message = `A wrapper around the agent ${agent} has to pass on all its fields, as in \`{ ...agent, onPoke }\`.`;
  return new HearsayError('HEARSAY_BAD_CONFIG', { field: 'agent', message });
}
