/** Finds the devices that belong together, from the grants of a group. The same for group protocol v1 and v2. */
import type { PeerId } from '../../base/ids.ts';

/** One admission of a device. A device that was let in twice has two. */
export interface Grant {
  /** The id of the `add` statement. */
  readonly id: string;
  readonly device: PeerId;
  /** The id of the first grant of the same person. */
  readonly person: string;
  /** The grant of the device that signed it. `undefined` for the creator. */
  readonly under: Grant | undefined;
  /** The signer calls the device its own. It joins the signer's person once it has agreed. */
  readonly isOwn: boolean;
  /** No removal has ended it. */
  readonly isOpen: boolean;
}

/** Whether the signer calls the device its own, and the device has not agreed. */
export function isUnanswered({ id, person, isOwn }: Grant): boolean {
  return isOwn && id === person;
}

/** The id of the first grant of the person who has this grant, or claims it. */
export function claimantOf(grant: Grant): string {
  let first = grant;
  while (first.isOwn && first.under !== undefined) first = first.under;
  return first.id;
}
