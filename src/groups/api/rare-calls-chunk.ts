/**
 * The code-splitting entry for the calls that invite, remove, leave, upgrade, change roles, bring messages along or
 * change a message outside `history`.
 */
export { Departures } from '../membership/departures.ts';
export { MembershipCalls } from './membership-calls.ts';
export { RoleCalls } from '../roles/role-calls.ts';
export { CHANGE_REFUSALS } from '../roles/role-changes.ts';
export { sendPendingCopies } from '../lifecycle/send-pending-copies.ts';
export { dropPending, changeOutsideHistory } from '../history/changes-outside-history.ts';
