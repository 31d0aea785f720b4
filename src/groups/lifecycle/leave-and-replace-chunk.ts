/**
 * The code-splitting entry for the code that winds a group down. It is needed when this device has left a group while
 * no member was reachable to be told, and when a group is replaced by a merge or a protocol upgrade.
 */
export { PendingLeaves } from './unconfirmed-group-departures.ts';
// This file and `group-chunk.ts` are both code-splitting entries, and import some of the same modules. Re-exporting
// from `group-chunk.ts` makes bundlers keep those modules in that file's chunk, instead of moving them to an extra one.
export { runGroup } from '../group-chunk.ts';
export { PredecessorGroups } from './predecessor-groups.ts';
export { reportMissedUpgrades } from './missed-upgrade-detector.ts';
