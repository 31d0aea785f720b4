/**
 * The code-splitting entry for the calls that invite, admit or remove members, leave or upgrade a group, or change
 * roles. It also has the code that copies the user's messages from a private group into the joined group that replaces
 * it, and the code that edits or takes back a message which is too old to be listed in `group.history`, or is still
 * waiting to be copied.
 */
export { RemoveAndLeaveOperations } from '../membership/remove-and-leave-operations.ts';
export { MembershipCalls } from './membership-calls.ts';
export { admitByInvite } from '../invites/admit-by-invite.ts';
export { RoleCalls } from '../roles/role-calls.ts';
export { CHANGE_REFUSALS } from '../roles/role-change-signer.ts';
export { sendPendingCopies } from '../lifecycle/send-pending-copies.ts';
export { dropPending, changeOutsideHistory } from '../history/edits-of-unlisted-messages.ts';
