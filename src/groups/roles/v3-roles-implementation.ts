/** The code for the roles of group protocol v3, which `protocol-versions.ts` hands to the groups of that version. */
import { proposalsOf } from './owner-proposals.ts';
import { RoleEnforcement } from './role-enforcement.ts';
import { REFUSALS } from './role-errors.ts';
import { voidRangesOf } from './void-ranges.ts';

export interface RolesImplementation {
  readonly RoleEnforcement: typeof RoleEnforcement;
  readonly proposalsOf: typeof proposalsOf;
  readonly REFUSALS: typeof REFUSALS;
  readonly voidRangesOf: typeof voidRangesOf;
}

export const ROLE_SUPPORT: RolesImplementation = { RoleEnforcement, proposalsOf, REFUSALS, voidRangesOf };
