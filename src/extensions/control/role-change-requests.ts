/**
 * Changes roles in a group on behalf of the web page and `hearsay chat`, and says in everyday words why a change was
 * refused.
 */
import { HearsayError } from '../../base/errors.ts';
import { shownGroupOf } from '../groups/api/group-internals.ts';
import type { Group, Inviters } from '../groups/group-types.ts';
import { peerId } from '../../base/ids.ts';
import { orAway } from './remove-member.ts';

export type RoleChange =
  /** Demotion to reader invalidates messages not yet received, so it fails while members are offline, unless `now`. */
  | {
      readonly type: 'role';
      readonly person: string;
      readonly role: 'admin' | 'member' | 'reader';
      readonly now: boolean;
    }
  | { readonly type: 'inviters'; readonly inviters: Inviters }
  /**
   * Changes the owner. Role changes not yet received would be lost, so it fails while members who may have seen some
   * are offline, unless `now`.
   */
  | { readonly type: 'hand-over'; readonly person: string; readonly now: boolean }
  | { readonly type: 'take-over'; readonly now: boolean }
  | { readonly type: 'follow'; readonly person: string }
  | { readonly type: 'upgrade' };

export type ShownRoles = Pick<Group, 'inviters' | 'proposals'>;

/**
 * The text to show the user for each reason why a group refuses a change of roles. The library's own error messages do
 * not suit, because they name API functions.
 */
const REFUSALS: ReadonlyMap<unknown, string> = new Map([
  ['no-roles', 'In this group everybody is equal: it has no owner and no admins. To change that, type /upgrade.'],
  ['owner-only', 'Only the owner of the group can do that.'],
  ['officers-only', 'Only the owner and the admins can do that.'],
  ['owner-stays', 'The owner stays the owner until they hand the group over.'],
  ['admin-stays', 'An admin cannot step down alone. Ask the owner to do it.'],
  ['own-successor', 'Choose somebody else to own the group after you.'],
  [
    'unconfirmed',
    'That device has not been online since it was added. Choose the other entry of that person, or wait.',
  ],
  ['no-proposal', 'That person has not offered to carry on the group.'],
  ['nobody', 'That person is no longer in the group.'],
]);

/** @returns `undefined` for a group without roles */
export function rolesOf(group: Group): ShownRoles | undefined {
  const { inviters, proposals } = group;
  return shownGroupOf(group).protocol.roles && { inviters, proposals };
}

/** @returns the names of the offline members if they prevented the change; empty on success */
export function changeRole(group: Group, change: RoleChange): Promise<readonly string[]> {
  return inEverydayWords(orAway(perform(group, change)));
}

export interface LeaveRequest {
  /** The next owner, if the owner leaves and names one. */
  readonly successor?: string | null | undefined;
  readonly force?: boolean | undefined;
}

/** @returns the names of the unsent data, or of the offline members, that prevented it; empty on success */
export function leaveGroup(group: Group, everywhere: boolean, request: LeaveRequest): Promise<readonly string[]> {
  const { successor, force = false } = request;
  const heir = typeof successor === 'string' ? peerId(successor) : successor;
  return inEverydayWords(orAway(group.leave({ everywhere, force, successor: heir })));
}

async function perform(group: Group, change: RoleChange): Promise<void> {
  switch (change.type) {
    case 'role':
      return group.setRole(peerId(change.person), change.role, { force: change.now });
    case 'inviters':
      return group.setInviters(change.inviters);
    case 'hand-over':
      return group.handOver(peerId(change.person), { now: change.now });
    case 'follow':
      return group.follow(peerId(change.person));
    case 'take-over':
      return group.takeOver({ now: change.now });
    case 'upgrade':
      return group.upgrade();
  }
}

async function inEverydayWords<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof HearsayError) || !REFUSALS.has(error.value)) throw error;
    throw new HearsayError(error.code, { field: 'group', message: REFUSALS.get(error.value)!, value: error.value });
  }
}
