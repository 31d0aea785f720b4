/**
 * The friendships that the command and its page make along with a membership, at their user's word. The
 * library's invites make none.
 */
import { parseInvite } from '../../pals/invite-link.ts';
import { shownGroupOf } from '../groups/api/group-internals.ts';
import type { Group } from '../groups/group-types.ts';
import { readGroupPart } from '../groups/invites/any-member/link-format.ts';
import { implementationOf } from '../../base/util/public-api-facade.ts';
import type { AcceptOptions } from '../groups/group-manager.ts';
import type { WholeNode } from './controlled-node.ts';

export interface ChatInvite {
  readonly people?: number | undefined;
  /** Whether the link also offers this user's friendship. @defaultValue true */
  readonly befriend?: boolean | undefined;
  readonly anyMember?: boolean | undefined;
}

export function inviteToChat(group: Group, { people, befriend = true, anyMember }: ChatInvite): Promise<string> {
  return befriend ? shownGroupOf(group).inviteFriends({ people, anyMember }) : group.invite({ people, anyMember });
}

/** Joins, and takes up the friendship if the link offers one. Opening the group again by its link renews none. */
export async function acceptChat(node: WholeNode, link: string, options: AcceptOptions): Promise<Group> {
  const invite = parseInvite(link, 0);
  const isFirstUse = !(implementationOf(node) as { hasGroupFrom(link: string): boolean }).hasGroupFrom(link);
  const group = await node.accept(link, options);
  const { isGuest = false } = invite.group === undefined || invite.isPersonal ? invite : readGroupPart(invite);
  if (isFirstUse && !isGuest && !invite.isPersonal) await node.pals.meet(invite.inviter);
  return group;
}
