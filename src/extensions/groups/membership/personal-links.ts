/** Queries about personal links (docs/protocol/personal-links.md). Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { peopleWith, type Grant } from './grants.ts';
import type { MembershipLog } from './membership-log.ts';

/** The grants of the personal links that still work. */
export function openLinksIn({ personalLinks = [] }: MembershipLog): readonly Grant[] {
  return personalLinks.filter(({ isOpen }) => isOpen);
}

export function isLink({ personalLinks = [] }: MembershipLog, device: PeerId): boolean {
  return personalLinks.some((link) => link.device === device);
}

/** Whether the group has a personal link, or had one. */
export function hadLinks({ personalLinks = [] }: MembershipLog): boolean {
  return personalLinks.length > 0;
}

/** The open links that the people with these devices have made, also on devices that are gone. */
export function linksMadeBy(members: MembershipLog, devices: readonly PeerId[]): readonly PeerId[] {
  const people = peopleWith(members.grants, (device) => devices.includes(device));
  return openLinksIn(members).flatMap(({ under, device }) => (people.includes(under!.person) ? device : []));
}
