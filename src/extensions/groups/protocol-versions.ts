/**
 * The versions of the group protocol, behind one interface. A group's credentials choose the version, and other files
 * ask for a capability, not for a number. `group-credentials.ts` derives each version's names and signature contexts,
 * and compares versions for the code that runs before any group has loaded.
 */
import type { PeerId } from '../../base/ids.ts';
import type { GroupCredentials } from './keys/group-credentials.ts';
import { V1MembershipLog } from './membership/v1/v1-membership-log.ts';
import { V2MembershipLog } from './membership/v2/v2-membership-log.ts';
import { UpgradedMembershipLog } from './membership/upgrade/upgraded-membership-log.ts';
import { DETACHED_MESSAGES } from './messages/erasure/detached-content-format.ts';
import { Eraser, type EraserPort } from './messages/erasure/eraser.ts';
import type { MembershipLog } from './membership/membership-log.ts';
import { V3MembershipLog } from './membership/v3/v3-membership-log.ts';
import { ROLE_SUPPORT, type RolesImplementation } from './roles/v3-roles-implementation.ts';
import { COUNTED_MESSAGES, TIMED_MESSAGES, type MessageCodec } from './messages/wire-format-codecs.ts';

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
  /** The replicas that anti-entropy transfers ahead of all others, in this order. */
  readonly firstReplicas: readonly string[];
  /** The purpose of an invite link that also makes its user a pal. A node that does not know it asks for an update. */
  readonly invitePurpose: 'group' | 'group-v3' | undefined;
  /** True for v1, which has no `upgrade` statement: `group.renew` announces an upgrade by a chat message. */
  readonly isSuperseded: boolean;
  /** True if an `upgrade` statement upgrades a group of this version to the newest one. */
  readonly isUpgradable: boolean;
  /** True if there is no version to upgrade to. */
  readonly isNewest: boolean;
  /** The version to which a group upgrades next. The newest version names itself. */
  readonly successor: number;
  /** True if a message sorts by its wall-clock time. Otherwise it has a Lamport timestamp beside that time. */
  readonly ordersByTime: boolean;
  /** Messages can be edited and taken back, and members replicate the tombstones. */
  readonly hasEdits: boolean;
  /** A message that was copied from another group can name its original. */
  readonly hasOrigins: boolean;
  /** Members send delivery receipts. */
  readonly hasReceipts: boolean;
  /** Members replicate a key-value map. */
  readonly hasMap: boolean;
  /** Apps can run in the group, and write entries of their own to its message log. */
  readonly hasApps: boolean;
  /** Neighbours compare the tips of their hash chains, and a device repairs a fork of its own. */
  readonly detectsForks: boolean;
  /** A device can claim a member who joined separately as a device of the same person. */
  readonly claimsDevices: boolean;
  /** A device may remove the other devices of its person, no matter which device admitted them. */
  readonly removesSiblings: boolean;
  /** A grant can be revoked before anybody has seen it, and the key can rotate without a removal. */
  readonly revokesGrants: boolean;
}

const V1: GroupProtocol = {
  version: 1,
  membership: (our, creator) => new V1MembershipLog(our, creator),
  messages: TIMED_MESSAGES,
  firstReplicas: ['roll', 'secrets'],
  invitePurpose: undefined,
  isSuperseded: true,
  isUpgradable: false,
  isNewest: false,
  successor: 2,
  ordersByTime: true,
  hasEdits: false,
  hasOrigins: false,
  hasReceipts: false,
  hasMap: false,
  hasApps: false,
  detectsForks: false,
  claimsDevices: false,
  removesSiblings: false,
  revokesGrants: false,
};

const V2: GroupProtocol = {
  version: 2,
  membership: (our, creator) => new V2MembershipLog(our, creator),
  messages: COUNTED_MESSAGES,
  // `more` has an upgraded group's v1 statements, which must arrive ahead of the v2 statements that build on them.
  firstReplicas: ['more', 'roll', 'secrets'],
  invitePurpose: 'group',
  isSuperseded: false,
  isUpgradable: true,
  isNewest: false,
  successor: 3,
  ordersByTime: false,
  hasEdits: true,
  hasOrigins: true,
  hasReceipts: true,
  hasMap: true,
  hasApps: true,
  detectsForks: true,
  claimsDevices: true,
  removesSiblings: true,
  revokesGrants: true,
};

const V3: GroupProtocol = {
  ...V2,
  version: 3,
  invitePurpose: 'group-v3',
  isUpgradable: false,
  isNewest: true,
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

/** The group protocol version that a group with these credentials speaks now. */
export function protocolOf({ rules = 1, began }: Pick<GroupCredentials, 'rules' | 'began'>): GroupProtocol {
  return rules === 1 ? V1 : rules === 2 ? V2 : began === undefined ? V3 : UPGRADED;
}

/** The version under which a group was created. It differs from {@link protocolOf} once the group has been upgraded. */
export function originalProtocolOf({ rules, began = rules }: GroupCredentials): GroupProtocol {
  return protocolOf({ rules: began });
}
