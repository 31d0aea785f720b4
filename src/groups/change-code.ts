/** The code-splitting entry for the calls that invite, remove, leave, upgrade or change roles. */
export { Departures } from './departures.ts';
export { MembershipCalls } from './membership-calls.ts';
export { RoleCalls } from './roles/role-calls.ts';
export { CHANGE_REFUSALS } from './roles/role-changes.ts';
