/**
 * Signs this device's changes of roles within an event of the core, and checks that each took effect. A refusal undoes
 * the whole event, so no half of a change remains.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Inviters } from '../group-types.ts';
import type { MemberRole, Roles } from '../membership/membership-log.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import { peopleIn } from '../membership/devices-by-person.ts';
import type { Refusals } from '../core/refusals.ts';
import { RoleStatements } from '../membership/v3/role-statements.ts';
import type { RoleEnforcement } from './role-enforcement.ts';
import { openProposalsOf } from './owner-proposals.ts';
import { voidRangesOf } from './void-ranges.ts';

/** The errors for refusals that only a change of roles can meet. `$` stands for the group's name. */
export const CHANGE_REFUSALS: Refusals = {
  /** Only the owner may do it. */
  'owner-only': [
    'HEARSAY_REFUSED',
    'Only the owner of "$" can hand it over, name or demote admins, and choose who may invite.',
  ],
  /** Only the owner and the admins may do it. */
  'officers-only': ['HEARSAY_REFUSED', 'Only the owner and the admins of "$" can change roles.'],
  /** The owner's role changes only by a handover. */
  'owner-stays': ['HEARSAY_REFUSED', 'The owner of "$" gets another role only by handing it over with handOver().'],
  /** An admin tried to resign. Ask the owner, or leave. */
  'admin-stays': ['HEARSAY_REFUSED', 'An admin of "$" cannot resign. Ask the owner to change your role, or leave.'],
  /** The owner named themselves as the `successor`. */
  'own-successor': ['HEARSAY_REFUSED', 'You cannot be your own successor in "$". Name somebody who stays, or nobody.'],
  /**
   * Nobody in the group has this id. For `remove`, `error.value` is the id instead, and `follow` gives `no-proposal`.
   */
  nobody: ['HEARSAY_NOT_A_MEMBER', 'Nobody in "$" has this id. Use an `id` from `group.people`.'],
  /**
   * The new admin or owner is a device that [has not yet
   * confirmed](../../../../docs/extensions/groups/membership.md#devices-that-joined-separately) that it belongs to its
   * user. Use the person's other entry in `people`, or wait until the device has been online.
   */
  unconfirmed: [
    'HEARSAY_REFUSED',
    'This id is that of a device which has not yet confirmed to "$" that it belongs to its user, so it cannot become an admin or the owner. Use the other entry of that person in `group.people`, or try again once the device has been online.',
  ],
  /** The person is neither the owner nor in `proposals`. */
  'no-proposal': [
    'HEARSAY_REFUSED',
    'This person has no open proposal to continue "$". `group.proposals` lists those who have.',
  ],
  /** The signed change would not have counted, so the node discarded it. */
  'no-effect': [
    'HEARSAY_REFUSED',
    'The members of "$" would not count this change, so nothing has changed. Try again once this device has caught up with them.',
  ],
  /** A [limit](../../../../docs/extensions/groups/limits.md#groups-with-roles) on changes of readers was reached. */
  'no-roles-left': [
    'HEARSAY_OVERLOADED',
    'This device has made or promoted 256 readers in "$", which is all that it can sign. Do it on another device, or ask another admin.',
  ],
};

export class RoleChangeSigner {
  readonly #enforcement: RoleEnforcement;
  readonly #roles: Roles;
  readonly #statements: RoleStatements;

  constructor(enforcement: RoleEnforcement) {
    this.#enforcement = enforcement;
    this.#roles = enforcement.port.members.roles!;
    this.#statements = new RoleStatements(enforcement.port.members);
  }

  /** Refuses the current event unless this device can give the person that role. @returns whether it can */
  expectToSet(id: PeerId, role: MemberRole): boolean {
    if (!this.#expectRole(role === 'owner' ? 'owner' : undefined)) return false;
    const person = this.#person(id);
    return this.#enforcement.expect(
      person === undefined ? 'nobody' : this.#statements.refusalToSet(person.inside, role),
    );
  }

  setRole(id: PeerId, role: MemberRole): void {
    if (!this.expectToSet(id, role)) return;
    const { members, log } = this.#enforcement.port;
    const { inside } = this.#person(id)!;
    this.#enforcement.publish(this.#statements.setRole(inside, role, (device) => log.high(device)));
    const isAsWanted = (device: PeerId): boolean => voidRangesOf(members).silences(device) === (role === 'reader');
    this.#expectEffect(this.#person(id)?.role === role && inside.every(isAsWanted));
  }

  setInviters(inviters: Inviters): void {
    if (!this.#expectRole('owner')) return;
    this.#enforcement.publish(this.#statements.setInviters(inviters));
    this.#expectEffect(this.#roles.inviters === inviters);
  }

  takeOver(): void {
    const { our, members, membership } = this.#enforcement.port;
    if (!this.#expectRole()) return;
    if (this.#roles.roleOf(our) !== 'owner') this.#enforcement.publish(this.#statements.propose());
    membership.introduce();
    this.#enforcement.releaseOfficer();
    this.#expectEffect(this.#roles.roleOf(our) === 'owner' && !voidRangesOf(members).silences(our));
  }

  follow(id: PeerId): void {
    const { members, membership } = this.#enforcement.port;
    if (!this.#expectRole()) return;
    const proposal = openProposalsOf(members).findLast(({ person }) => person === id);
    // Another device of the user may have accepted the proposal a moment ago.
    if (proposal === undefined)
      return void this.#enforcement.expect(this.#person(id)?.role === 'owner' ? undefined : 'no-proposal');
    this.#roles.follow(proposal.statement);
    membership.introduce();
    this.#enforcement.hurry();
    this.#expectEffect(this.#person(id)?.role === 'owner');
  }

  /** Refuses the current event unless the local user can leave the group to that person. */
  expectSuccessor(id: PeerId): void {
    if (this.expectToSet(id, 'owner'))
      this.#enforcement.expect(this.#person(id)!.role === 'owner' ? 'own-successor' : undefined);
  }

  #person(id: PeerId): KnownPerson | undefined {
    return peopleIn(this.#enforcement.port.members).find((person) => person.id === id && person.isIn);
  }

  /**
   * Refuses the current event unless this device is a member with that role.
   * @param role by default, any
   */
  #expectRole(role?: 'owner'): boolean {
    const { our, membership } = this.#enforcement.port;
    if (!membership.isIn) return this.#enforcement.expect('not-a-member');
    return this.#enforcement.expect(role === undefined || this.#roles.roleOf(our) === role ? undefined : 'owner-only');
  }

  #expectEffect(hasEffect: boolean): boolean {
    return this.#enforcement.expect(hasEffect ? undefined : 'no-effect');
  }
}
