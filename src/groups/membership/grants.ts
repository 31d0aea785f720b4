/**
 * Defines a grant, which is one admission of a device to a group, in a form that is the same for all versions of the
 * group protocol. Also determines to which person the admitted device belongs.
 */
import type { PeerId } from '../../base/ids.ts';

/** One admission of a device to a group. A device that was admitted twice has two grants. */
export interface Grant {
  /** The id of the `add` statement that made this grant. */
  readonly id: string;
  readonly device: PeerId;
  /** The id of the first grant of the same person. */
  readonly person: string;
  /**
   * The grant of the device or key that signed this grant's `add` statement, and so admitted this device. `undefined`
   * for the grant of the group's creator, whom nobody admitted.
   */
  readonly under: Grant | undefined;
  /**
   * True if the grant's signer claims the device as another device of the same person. The device joins that person
   * once it has signed an `agree` statement.
   */
  readonly isOwn: boolean;
  /** True if no removal has ended the grant. */
  readonly isOpen: boolean;
}

/**
 * Whether the grant's signer claims the device as another one of the same person, and the device has not confirmed that
 * with an `agree` statement.
 */
export function isUnanswered({ id, person, isOwn }: Grant): boolean {
  return isOwn && id === person;
}

/**
 * The person to whom a grant's device belongs, as the id of that person's first grant. A device that a person has
 * admitted as their own is assigned to them even if it has not agreed yet.
 */
export function claimantOf(grant: Grant): string {
  let first = grant;
  while (first.isOwn && first.under !== undefined) first = first.under;
  return first.id;
}

/**
 * The people to whom the selected devices belong, as the sorted ids of their first grants. Grants that have ended, and
 * claims that the device has not confirmed, are ignored.
 */
export function peopleWith(grants: readonly Grant[], isSelected: (device: PeerId) => boolean): readonly string[] {
  const held = grants.filter((grant) => grant.isOpen && !isUnanswered(grant) && isSelected(grant.device));
  return [...new Set(held.map(({ person }) => person))].sort();
}
