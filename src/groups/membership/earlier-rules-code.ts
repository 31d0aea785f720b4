/** The code-splitting entry for the membership rules of group protocols v1 and v2: loaded with the first such group. */
export { FirstMembers } from './v1/first-members.ts';
export { LaterMembers } from './v2/later-members.ts';
export { UpgradedMembership } from './upgrade/upgraded-membership.ts';
