/** The refusals that only groups with roles have, and those that have other causes there. */
import type { Refusals } from '../refusals.ts';

export const REFUSALS: Refusals = {
  reader: ['HEARSAY_REFUSED', 'You can only read in "$". Ask the owner or an admin to make you a member.'],
  'may-not-invite': ['HEARSAY_REFUSED', 'Your role in "$" does not allow inviting. Ask the owner or an admin.'],
  'owner-only': [
    'HEARSAY_REFUSED',
    'Only the owner of "$" can hand it over, name or demote admins, and choose who may invite.',
  ],
  'officers-only': ['HEARSAY_REFUSED', 'Only the owner and the admins of "$" can change roles.'],
  'owner-stays': ['HEARSAY_REFUSED', 'The owner of "$" gets another role only by handing it over with handOver().'],
  'admin-stays': ['HEARSAY_REFUSED', 'An admin of "$" cannot resign. Ask the owner to change your role, or leave.'],
  'own-successor': ['HEARSAY_REFUSED', 'You cannot be your own successor in "$". Name somebody who stays, or nobody.'],
  nobody: ['HEARSAY_NOT_A_MEMBER', 'Nobody in "$" has this id. Use an `id` from `group.people`.'],
  'no-proposal': [
    'HEARSAY_REFUSED',
    'This person has no open proposal to continue "$". `group.proposals` lists those who have.',
  ],
  'no-effect': [
    'HEARSAY_REFUSED',
    'The members of "$" would not count this change, so nothing has changed. Try again once this device has caught up with them.',
  ],
  'no-roles-left': [
    'HEARSAY_OVERLOADED',
    'This device has made or promoted 256 readers in "$", which is all that it can sign. Do it on another device, or ask another admin.',
  ],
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
