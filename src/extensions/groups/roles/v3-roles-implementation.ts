/** The code for the roles of group protocol v3, which `protocol-versions.ts` hands to the groups of that version. */
import { proposalsOf } from './owner-proposals.ts';
import { RoleEnforcement } from './role-enforcement.ts';
import type { Refusals } from '../core/refusals.ts';
import { voidRangesOf } from './void-ranges.ts';

export interface RolesImplementation {
  readonly RoleEnforcement: typeof RoleEnforcement;
  readonly proposalsOf: typeof proposalsOf;
  readonly REFUSALS: typeof REFUSALS;
  readonly voidRangesOf: typeof voidRangesOf;
}

/** For the calls that only a group with roles refuses, or that need another explanation there. */
const REFUSALS: Refusals = {
  /**
   * A reader tried to write, or to [join with a further
   * device](../../../../docs/extensions/groups/membership.md#readers) by another person's link.
   */
  reader: ['HEARSAY_REFUSED', 'You can only read in "$". Ask the owner or an admin to make you a member.'],
  /** You, or the maker of the link, may not invite. */
  'may-not-invite': ['HEARSAY_REFUSED', 'Your role in "$" does not allow inviting. Ask the owner or an admin.'],
  'not-yours': [
    'HEARSAY_REFUSED',
    'You cannot remove this person from "$". The owner removes anybody, admins remove members and readers, and members remove those of them whom they let in. Mute hides what a person writes.',
  ],
  'no-removals-left': [
    'HEARSAY_OVERLOADED',
    'This device has 1,024 removals on record in "$", which is all that it can sign. Do it on another device, or ask another admin.',
  ],
  full: [
    'HEARSAY_OVERLOADED',
    'There is no more room in "$": it has 256 devices or 2,048 admissions on record, or this device has signed as many as it may. Remove somebody, or ask another member to invite.',
  ],
};

export const ROLE_SUPPORT: RolesImplementation = { RoleEnforcement, proposalsOf, REFUSALS, voidRangesOf };
