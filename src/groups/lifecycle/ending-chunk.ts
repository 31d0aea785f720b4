/** The code-splitting entry for groups that end: one that was left offline, or that another one replaces. */
export { PendingLeaves } from './pending-leaves.ts';
// With this, bundlers keep the code that both entries share in one chunk.
export { runGroup } from '../group-chunk.ts';
export { Predecessors } from './predecessors.ts';
