/**
 * The code-splitting entry for groups: loaded on demand, when the first group opens. Other on-demand parts import the
 * code of groups from here, so that bundlers leave it in one chunk, which compresses better than several.
 */
export { InviteAdmission } from './invites/invite-admission.ts';
export { refusalToAdmit } from './membership/refusal-to-admit.ts';
export { offlineText } from './keepers/client/keeper-status-text.ts';
export { SchemaValidatingGroupViews } from './api/schema-validating-group-views.ts';
export { PendingLeaves } from './lifecycle/pending-leaves.ts';
export { PredecessorGroups } from './lifecycle/predecessor-groups.ts';
export { reportMissedUpgrades } from './lifecycle/missed-upgrade-detector.ts';
export { GroupHandle } from './api/group-handle.ts';
export { meetMembers } from './presence/meet-members.ts';
export { runGroup } from './core/group-shell.ts';
export { protocolOf } from './protocol-versions.ts';
export { isRecord } from './sync/summaries.ts';
