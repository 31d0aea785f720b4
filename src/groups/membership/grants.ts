/** Grants as every version of `MembershipLog` reports them, and the rule that assigns each to a person. */
import type { PeerId } from '../../base/ids.ts';

/** One admission of a device to a group. A device that was admitted twice has two grants. */
export interface Grant {
  /** The id of the `add` statement that made this grant. */
  readonly id: string;
  readonly device: PeerId;
  /** The id of the first grant of the same person. */
  readonly person: string;
  /** The parent: the grant under which this one was signed. `undefined` for the creator. */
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
