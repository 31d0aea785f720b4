/** The code-splitting entry for the membership rules of group protocols v1 and v2: loaded with the first such group. */
export { FirstMembers } from './first-members.ts';
export { LaterMembers } from './later-members.ts';
export { UpgradedMembership } from './upgrade/upgraded-membership.ts';
