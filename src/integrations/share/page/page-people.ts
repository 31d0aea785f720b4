/** Reads from a group's membership log what the bar says and offers about each person. */
import { shownGroupOf } from '../../../groups/api/group-internals.ts';
import type { Group, Person, Proposal, Role } from '../../../groups/group-types.ts';
import { isLink, linksMadeBy, openLinksIn } from '../../../groups/membership/personal-links.ts';

/** A link opens 64 times, and this leaves a daily visitor a week to replace it (our choice). */
const WORN_OPENINGS = 56;

export type GivenRole = Exclude<Role, 'owner'>;

export interface PagePerson extends Person {
  /** Whether a browser has ever been this person. */
  readonly hasJoined: boolean;
  readonly isRemovable: boolean;
  /** The other people with a link that this person made, and that ends with their removal. */
  readonly dependants: readonly Person[];
}

/** The user's place in the group. */
export interface Standing {
  readonly me: Person | undefined;
  readonly mayInvite: boolean;
  /** Whether the user has links, and each is near its last opening. */
  readonly isLinkWorn: boolean;
  readonly proposals: readonly Proposal[];
}

export function peopleOf(group: Group): readonly PagePerson[] {
  const { members } = shownGroupOf(group).shell;
  const browsers = [...members.members.values()].filter(({ device }) => !isLink(members, device));
  return group.people.map((person) => {
    const made = linksMadeBy(members, person.devices).filter((link) => members.mayRemove(link));
    return {
      ...person,
      hasJoined: browsers.some((one) => one.person === person.id),
      isRemovable: !person.me && person.devices.every((device) => members.mayRemove(device)),
      dependants: group.people.filter(
        ({ id, devices }) => id !== person.id && devices.some((one) => made.includes(one)),
      ),
    };
  });
}

export function userIn({ people }: Group): Person | undefined {
  return people.find(({ me }) => me);
}

export function standingIn(group: Group, wornOpenings: number = WORN_OPENINGS): Standing {
  const { members } = shownGroupOf(group).shell;
  const me = userIn(group);
  const openings = openLinksIn(members)
    .filter(({ device }) => me?.devices.includes(device))
    .map((link) => members.grants.filter(({ under }) => under?.id === link.id).length);
  return {
    me,
    mayInvite: me !== undefined && members.roles?.mayInvite !== false,
    isLinkWorn: openings.length > 0 && openings.every((count) => count >= wornOpenings),
    proposals: group.proposals,
  };
}

/** The roles that the user may give to a person who has the role `theirs`. */
export function rolesToGive(me: Person | undefined, theirs: Role = 'member'): readonly GivenRole[] {
  if (me?.role === 'owner') return ['reader', 'member', 'admin'];
  return me?.role === 'admin' && (theirs === 'member' || theirs === 'reader') ? ['reader', 'member'] : [];
}
