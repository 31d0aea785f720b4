/** The inviter's decision on a newcomer with an ordinary invite. `any-member/admission.ts` serves any-member links. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { SavedInvite } from '../../pals/invite-table.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { isOfEndedMembership } from './invite-of-ended-membership.ts';
import { isExpelledSince } from './removed-device-readmission-check.ts';
import { hasReaderSibling, siblingsIn } from './sibling-devices.ts';

/**
 * If an invited newcomer arrives while the group is closed, the inviter opens the group and catches up with a member
 * before admitting the newcomer. This is the longest wait for that, in ms (our choice).
 */
const CATCH_UP_MS = 2_000;

/** The part of a group's handle that an admission needs. */
interface AdmittingGroup {
  readonly shell: GroupShell | undefined;
  /** When the group was opened or last upgraded on this device. */
  readonly openedMs: number;
  caughtUp(withinMs: number): Promise<void>;
  command(run: (core: GroupCore) => void): Promise<void>;
  refusal(reason: string): HearsayError;
}

/**
 * Signs a grant for a device that has redeemed the invite, or rejects with the reason why it may not join.
 * @param called the name of the device's user
 * @param siblings the shortened ids of that user's other devices, as the device sent them
 */
export async function admitByInvite(
  handle: AdmittingGroup,
  invite: SavedInvite,
  nowMs: number,
  device: PeerId,
  called: string,
  siblings?: string,
): Promise<void> {
  // If the group has only just been opened, catch up before admitting the newcomer. A closed group receives no
  // membership statements, so this device may have been removed, or lost the right to invite, without knowing it.
  const openMs = Math.abs(nowMs - handle.openedMs);
  if (openMs < CATCH_UP_MS) await handle.caughtUp(CATCH_UP_MS - openMs);
  const { isOwn = false, by, again = [] } = invite;
  const { members } = handle.shell!;
  // A link for the inviter's own devices gives the inviter's role, so a reader's device can return by one.
  if (!isOwn && hasReaderSibling(members, device, siblingsIn(members, siblings))) throw handle.refusal('reader');
  await handle.command((core) => {
    // While this device is out of the group, `letIn` gives the newcomer that as the reason.
    if (core.membership.isIn && isOfEndedMembership(invite, core.members)) throw handle.refusal('bad-invite');
    // An invite admits nobody once a device that joined by it has been removed. So `letIn` gets the devices that
    // redeemed the invite (`by`), and refuses if any of them was removed. The requesting device stays in that list
    // only if it has redeemed the invite before, or if another person removed it after the invite was made. In both
    // cases, a removed device must not return by this invite.
    const isEarlierUser = again.includes(device) || isExpelledSince(invite, core.members, device);
    const users = isEarlierUser ? by : by.filter((one) => one !== device);
    // Also refuse the newcomer if another person has removed one of its user's other devices since the invite was
    // made. Once admitted, the newcomer would add that device to the group again.
    const expelled = siblingsIn(core.members, siblings).filter((one) => isExpelledSince(invite, core.members, one));
    core.letIn(device, isOwn, called, [...users, ...expelled]);
  });
}
