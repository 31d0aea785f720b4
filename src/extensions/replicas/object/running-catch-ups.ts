/** What an object knows of its catching up, whose code loads on demand. */
import type { Bowl } from '../../../base/agent.ts';
import type { CatchUp } from './catch-up.ts';

/** By run. */
export const catchUps: WeakMap<object, CatchUp> = new WeakMap();

/** `undefined` unless the agent is a logged object among friends. */
export function catchUpOf({ run }: Bowl): CatchUp | undefined {
  return catchUps.get(run);
}
