/** The parts of a node that any-member links need, and the messages between a newcomer and a member. Types only. */
import type { PeerId } from '../../../base/ids.ts';
import type { InvitedTo, GroupWelcome } from '../group-registry-agent.ts';
import type { GroupRegistry } from '../group-registry.ts';
import type { InviterPort } from '../invite-redemption-client.ts';
import type { RunningGroups } from '../../lifecycle/group-startup-and-upgrade.ts';

export interface AnyMemberLinkPort {
  readonly node: InviterPort;
  readonly directory: GroupRegistry;
  readonly running: RunningGroups;
}

/**
 * A request to a member from a newcomer who has an any-member invite link. The newcomer sends it as a poke, and then
 * subscribes for the answer. The invite has one link key for each device that it can admit. The first request sets
 * `grant`, and asks which of those keys are still unused. The second sets `key`, `name` and `signatures`, and asks the
 * member to admit the newcomer with one of the unused keys.
 */
export interface LinkRequest {
  readonly group: string;
  /** Identifies the invite link, by the hash of its secret token. */
  readonly link: string;
  /**
   * A signed membership statement, copied from the invite link. The inviter creates one signing key for each newcomer
   * that the invite may admit, and this statement authorises the first of those keys. The newcomer sends it in case the
   * member that it contacts has not received the statement yet.
   */
  readonly grant?: Uint8Array;
  /**
   * The link key with which the newcomer chooses to join, out of the unused keys of the invite link. It is sent with
   * `name`, the newcomer's name, and `signatures`, the key's signatures of two statements: one admits the newcomer, and
   * the other removes the key itself from the group.
   */
  readonly key?: PeerId;
  readonly name?: string;
  readonly signatures?: readonly Uint8Array[];
  /**
   * Set if the newcomer was in the group before, and wrote messages while it had the read-only role. Its new grant
   * applies only to messages with a higher sequence number than this, so that those stay void. The newcomer got the
   * number from a member ({@link Offer.after}), and included it in the signed statement that admits it.
   */
  readonly after?: number;
}

/**
 * A member's reply to a device that presents an invite link and is not in the group yet. It tells the device which of
 * the link's signing keys it can still use to admit itself.
 */
export interface Offer extends InvitedTo {
  /** The group's signing context for statements. It is a hash, and no secret. */
  readonly context: Uint8Array;
  /** The signed `add` statement of each of the invite link's keys that can still admit a new device to the group. */
  readonly grants: readonly Uint8Array[];
  /**
   * Set if the joining device was in the group before, and wrote messages while its role was reader. Such messages must
   * never count, so the device's new grant must exclude all its messages up to this sequence number.
   */
  readonly after?: number;
}

/** A member's answer to a newcomer who has been admitted: the group's credentials. */
export interface Admitted extends InvitedTo {
  readonly welcome: GroupWelcome;
  /**
   * True if the joining device was admitted to the group through the invite link that it presented. False if it was
   * already a member by some other means.
   */
  readonly isUser: boolean;
  /** The id of the succession that the member follows, if the newcomer's grant names an earlier or a rival one. */
  readonly reign?: string;
}
