/** The code-splitting entry for the membership rules of group protocols v1 and v2: loaded with the first such group. */
export { V1MembershipLog } from './v1/v1-membership-log.ts';
export { V2MembershipLog } from './v2/v2-membership-log.ts';
export { UpgradedMembershipLog } from './upgrade/upgraded-membership-log.ts';
