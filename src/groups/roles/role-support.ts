/** The code of group protocol v3 and its roles, which `protocol-versions.ts` hands to the groups of that version. */
export { V3MembershipLog } from '../membership/v3/v3-membership-log.ts';
export { RoleEnforcement } from './role-enforcement.ts';
export { proposalsOf } from './proposals.ts';
export { REFUSALS } from './role-refusals.ts';
export { voidRangesOf } from './void-ranges.ts';
