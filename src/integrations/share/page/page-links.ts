/** Reads the link that a page was opened with, and makes links that carry a role. */
import { HearsayError } from '../../../base/errors.ts';
import { shownGroupOf } from '../../../extensions/groups/api/group-internals.ts';
import type { Group } from '../../../extensions/groups/group-types.ts';
import { parseInvite, type Invite } from '../../../pals/invite-link.ts';
import { rolesToGive, userIn, type GivenRole } from './page-people.ts';
import { expectSynced } from './relay-receipts.ts';

/** The longest word that is cut off the end of a link (our choice). */
const MAX_GLUED = 40;

/**
 * Undoes what mail and chat programs do to an address: escaped line breaks, tracking parameters and a glued word. The
 * signature decides where the link ends. @returns the text itself if it has no whole link
 */
export function repairedLink(text: string): string {
  const [link = ''] = /hearsay:invite\?v=\d+&i=[\w-]{1,6000}/.exec(text.replace(/%0[ad]/gi, '')) ?? [];
  const candidates = Array.from({ length: MAX_GLUED + 1 }, (_, cut) => link.slice(0, link.length - cut));
  return candidates.find((one) => inviteIn(one) !== undefined) ?? text;
}

export function inviteIn(link: string): Invite | undefined {
  try {
    return parseInvite(link, 0);
  } catch {
    return undefined; // `accept` says what is wrong with it.
  }
}

/** For a member of the link's group: whose personal link it is. */
export function holderOf({ inviter }: Invite, group: Group): 'user' | 'other' | undefined {
  const me = userIn(group);
  const link = shownGroupOf(group).shell.members.members.get(inviter);
  if (me === undefined || link === undefined) return undefined;
  return link.person === me.id ? 'user' : 'other';
}

/** Nobody sees the link before the relay has its role, so it never opens with more rights. */
export async function inviteAs(group: Group, name: string, role: GivenRole): Promise<string> {
  if (role === 'member') return group.invite({ for: name });
  if (!rolesToGive(userIn(group)).includes(role)) {
    const message = 'Only the owner invites an admin, and only the owner or an admin invites a reader.';
    throw new HearsayError('HEARSAY_REFUSED', { field: 'role', message, value: role });
  }
  const link = await group.invite({ for: name });
  try {
    await group.setRole(parseInvite(link, 0).inviter, role);
    await expectSynced(group);
  } catch (error) {
    // If this fails too, the person stays listed, with a link that nobody has.
    await group.uninvite(link).catch(() => undefined);
    throw error;
  }
  return link;
}
