/** What an object knows of its catching up, whose code loads on demand. */
import type { Bowl } from '../../../base/agent.ts';
import type { CatchUp } from './catch-up.ts';

/** The wire on which the object learns that the pages of a long log have ended. */
export const CAUGHT_UP_WIRE = '/object/caught-up';
/** The wire on which it learns that calls have left its log. */
export const FORGOTTEN_WIRE = '/object/forgotten';
/** The wire of the timer after which busy subscribers are asked again. */
export const PROBE_WIRE = '/object/probe';

/** By run. */
export const catchUps: WeakMap<object, CatchUp> = new WeakMap();

/** `undefined` unless the agent is a logged object among friends. */
export function catchUpOf({ run }: Bowl): CatchUp | undefined {
  return catchUps.get(run);
}
