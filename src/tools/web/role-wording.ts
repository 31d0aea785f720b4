/** The texts about roles in a group that the web page and the command line show, in everyday words. */
import type { Inviters, Proposal, Role } from '../../extensions/groups/group-types.ts';

const ROLES: Readonly<Record<Role, readonly [other: string, me: string]>> = {
  owner: ['owns the group', 'own the group'],
  admin: ['is an admin', 'are an admin'],
  member: ['is a member', 'are a member'],
  reader: ['can only read', 'can only read'],
};

export const NO_OWNER = 'The group has no owner.';
export const TAKE_OVER =
  'This is for a group whose owner is gone for good. You become its owner for those who agree, and each member is asked. You cannot take it back.';

/** Describes a role, such as "Bob is an admin", without a full stop. */
export function roleText({
  name,
  me,
  role,
}: {
  readonly name: string;
  readonly me: boolean;
  readonly role: Role;
}): string {
  return me ? `You ${ROLES[role][1]}` : `${name} ${ROLES[role][0]}`;
}

export function invitersText(inviters: Inviters): string {
  return inviters === 'admins' ? 'Only the owner and the admins can invite.' : 'All who can write can invite.';
}

export function handOverText(name: string): string {
  return `${name} becomes the owner, and you an admin. Only ${name} can give it back.`;
}

export function proposalText({ name, isRival }: Pick<Proposal, 'name' | 'isRival'>): string {
  return isRival
    ? `The former owner handed the group to two people. Some members take ${name} for the owner.`
    : `${name} offers to carry on as the owner of this group.`;
}

export function followText(name: string): string {
  return `${name} can then remove anybody, also you, and the present owner no longer counts as the owner for you. Ask the others first: you cannot take it back.`;
}

/** The warning before a member becomes a reader. @param unheard the names of the members who are offline */
export function unheardReaderText(name: string, unheard: readonly string[]): string {
  return `${unheard.join(', ')} ${unheard.length === 1 ? 'is' : 'are'} away. If ${name} can only read from now on, messages of ${name} that only they have seen are lost.`;
}

/** The warning before a change of owner. `unheard` names the offline members, whose changes of roles would be lost. */
export function unheardOwnerText(unheard: readonly string[]): string {
  return `${unheard.join(', ')} ${unheard.length === 1 ? 'is' : 'are'} away. If the owner changes now, changes that only they have seen are lost: who is an admin, who can only read, and who can invite.`;
}

/** The warning before a group is upgraded to protocol v3, which has roles. */
export const UPGRADE =
  'Upgrading keeps all people and messages, and cannot be undone. The person who started the group becomes its owner, and can name admins. If a friend who has not heard of the upgrade yet removes a person or a device, everything that this person or device wrote since the upgrade is deleted for all.';
export const UPGRADED = 'This group was upgraded, so it can have an owner and admins now.';
