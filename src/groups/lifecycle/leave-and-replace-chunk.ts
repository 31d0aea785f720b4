/** The code-splitting entry for groups that end: one that was left offline, or that another one replaces. */
export { PendingLeaves } from './pending-leaves.ts';
// Re-exporting from `group-chunk.ts` makes bundlers keep the code that this entry shares with it in one chunk.
export { runGroup } from '../group-chunk.ts';
export { PredecessorGroups } from './predecessor-groups.ts';
export { reportMissedUpgrades } from './report-members-not-upgraded.ts';
