/** An internal option of `createNode`. It has a file of its own, since its users must not load the node. */
import type { Problems } from './problems.ts';

export const PROBLEMS: unique symbol = /* @__PURE__ */ Symbol('problems');

export interface ProblemsOption {
  /** The first node fills it. A tab gives it to each of its nodes, so that a hand-over prints nothing again. */
  shared?: Problems;
  readonly isQuiet?: true;
}

/** Options for a node whose owner reports in its own way, as the command does. */
export function quietly(): { readonly [PROBLEMS]: ProblemsOption } {
  return { [PROBLEMS]: { isQuiet: true } };
}
