/** The code-splitting entry for group protocol v3 and its roles: loaded on demand, when the first such group opens. */
export { RankedMembership } from '../v3/ranked-membership.ts';
export { CoreRoles } from './core-roles.ts';
export { proposalsOf } from './proposals.ts';
export { RoleCalls } from './role-calls.ts';
export { REFUSALS } from './role-refusals.ts';
export { voidsOf } from './voids.ts';
