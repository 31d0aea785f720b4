/**
 * The versions of the group protocol, behind one interface. A group's credentials choose the version, and other files
 * ask for a capability, not for a number. `group-credentials.ts` derives each version's names and signature contexts,
 * and compares versions for the code that runs before any group has loaded.
 */
import type { PeerId } from '../../base/ids.ts';
import type { GroupCredentials } from './keys/group-credentials.ts';
import { V2MembershipLog } from './membership/v2/v2-membership-log.ts';
import { UpgradedMembershipLog } from './membership/upgrade/upgraded-membership-log.ts';
import { DETACHED_MESSAGES } from './messages/erasure/detached-content-format.ts';
import { Eraser, type EraserPort } from './messages/erasure/eraser.ts';
import type { MembershipLog } from './membership/membership-log.ts';
import { V3MembershipLog } from './membership/v3/v3-membership-log.ts';
import { ROLE_SUPPORT, type RolesImplementation } from './roles/v3-roles-implementation.ts';
import { COUNTED_MESSAGES, type MessageCodec } from './messages/wire-format-codecs.ts';

export interface GroupProtocol {
  /** The number in credentials and invites. It also selects the wire format and the key derivation. */
  readonly version: number;
  /** The code for roles, if this version has them. */
  readonly roles?: RolesImplementation;
  /** Makes an empty membership log with this version's rules. */
  membership(our: PeerId, creator: PeerId): MembershipLog;
  /** The format of stored messages. */
  readonly messages: MessageCodec;
  /** Makes the part that erases messages that were taken back. In versions without it, they are only hidden. */
  eraser?(port: EraserPort): Eraser;
  /** The purpose of an invite link that also makes its user a pal. A node that does not know it asks for an update. */
  readonly invitePurpose: 'group' | 'group-v3';
  /** True if an `upgrade` statement upgrades a group of this version to the newest one. */
  readonly isUpgradable: boolean;
}

const V2: GroupProtocol = {
  version: 2,
  membership: (our, creator) => new V2MembershipLog(our, creator),
  messages: COUNTED_MESSAGES,
  invitePurpose: 'group',
  isUpgradable: true,
};

const V3: GroupProtocol = {
  ...V2,
  version: 3,
  invitePurpose: 'group-v3',
  isUpgradable: false,
  roles: ROLE_SUPPORT,
  membership: (our, creator) => new V3MembershipLog(our, creator),
  messages: DETACHED_MESSAGES,
  eraser: (port) => new Eraser(port),
};

/** Group protocol v3 in a group that began under an earlier version, whose statements still count. */
const UPGRADED: GroupProtocol = {
  ...V3,
  membership: (our, creator) => new UpgradedMembershipLog(our, creator),
};

/** The group protocol version that a group with these credentials speaks now. The reader of v2 also reads v1. */
export function protocolOf({ rules = 1, began }: Pick<GroupCredentials, 'rules' | 'began'>): GroupProtocol {
  return rules <= 2 ? V2 : began === undefined ? V3 : UPGRADED;
}
