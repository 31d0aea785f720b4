/**
 * Defines a grant, which is one admission of a device to a group, in a form that is the same for all versions of the
 * group protocol. Also determines to which person the admitted device belongs.
 */
import type { PeerId } from '../../../base/ids.ts';

/** One admission of a device to a group. A device that was admitted twice has two grants. */
export interface Grant {
  /** The id of the `add` statement that made this grant. */
  readonly id: string;
  readonly device: PeerId;
  /** The id of the first grant of the same person. */
  readonly person: string;
  /** The parent: the grant under which this one was signed. `undefined` for the creator. */
  readonly under: Grant | undefined;
  /** True if the signer claims the device as its own. The device joins the signer's person once it has agreed. */
  readonly isOwn: boolean;
  /** True if no removal has ended the grant. */
  readonly isOpen: boolean;
}

/** Whether the signer claims the device as its own, and the device has signed no `agree`. */
export function isUnanswered({ id, person, isOwn }: Grant): boolean {
  return isOwn && id === person;
}

/** The id of the first grant of the person who has this grant, or claims it. */
export function claimantOf(grant: Grant): string {
  let first = grant;
  while (first.isOwn && first.under !== undefined) first = first.under;
  return first.id;
}

/** The people of the selected devices, as sorted ids of first grants. Ignores ended grants and unanswered claims. */
export function peopleWith(grants: readonly Grant[], isSelected: (device: PeerId) => boolean): readonly string[] {
  const held = grants.filter((grant) => grant.isOpen && !isUnanswered(grant) && isSelected(grant.device));
  return [...new Set(held.map(({ person }) => person))].sort();
}

/**
 * All devices and backup keys that have to go so that the people who have these devices have no access: those with a
 * grant of the same person, under any of that person's admissions. An unanswered claim counts only for a device without
 * another grant, or a member could have others removed along with it.
 */
export function devicesWith(given: readonly PeerId[], grants: readonly Grant[]): readonly PeerId[] {
  const open = grants.filter(({ isOpen }) => isOpen);
  const answered = new Set(open.filter((grant) => !isUnanswered(grant)).map((grant) => grant.device));
  const binding = open.filter((grant) => !isUnanswered(grant) || !answered.has(grant.device));
  const withOne = (device: PeerId): readonly PeerId[] => {
    const devices = new Set([device]);
    for (const one of devices) {
      const people = binding.filter((grant) => grant.device === one).map(claimantOf);
      for (const grant of binding) if (people.includes(claimantOf(grant))) devices.add(grant.device);
    }
    return [...devices];
  };
  return [...new Set(given.flatMap(withOne))];
}
