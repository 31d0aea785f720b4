/**
 * The code-splitting entry for the calls that invite, remove, leave, upgrade, change roles, copy the user's messages
 * into a joined group, or edit or take back a message that `history` does not list.
 */
export { RemoveAndLeaveOperations } from '../membership/remove-and-leave-operations.ts';
export { MembershipCalls } from './membership-calls.ts';
export { RoleCalls } from '../roles/role-calls.ts';
export { CHANGE_REFUSALS } from '../roles/role-change-signer.ts';
export { sendPendingCopies } from '../lifecycle/send-pending-copies.ts';
export { dropPending, changeOutsideHistory } from '../history/edit-old-or-pending-messages.ts';
