/** The parts of a node that any-member links need, and the messages between a newcomer and a member. Types only. */
import type { PeerId } from '../../../base/ids.ts';
import type { InvitedTo, GroupWelcome } from '../group-registry-agent.ts';
import type { GroupRegistry } from '../group-registry.ts';
import type { InviterPort } from '../inviter-client.ts';
import type { RunningGroups } from '../../lifecycle/running-groups.ts';

export interface AnyMemberLinkPort {
  readonly node: InviterPort;
  readonly directory: GroupRegistry;
  readonly running: RunningGroups;
}

/**
 * The poke that a newcomer sends to a member before each subscription for an answer. It has either `grant`, or `key`,
 * `name` and `signatures`.
 */
export interface LinkRequest {
  readonly group: string;
  /** The hash of the link's token. */
  readonly link: string;
  /** The signed grant of the first link key, from the link. */
  readonly grant?: Uint8Array;
  /**
   * The link key that the newcomer has chosen. `name` is the newcomer's name, and `signatures` are the link key's
   * signatures of its `add` and its goodbye.
   */
  readonly key?: PeerId;
  readonly name?: string;
  readonly signatures?: readonly Uint8Array[];
}

/** A member's answer to a newcomer who is not yet in the group: the link keys that it can use. */
export interface Offer extends InvitedTo {
  /** The group's signing context for statements. It is a hash, and no secret. */
  readonly context: Uint8Array;
  /** The signed grants of the link keys that can still admit somebody. */
  readonly grants: readonly Uint8Array[];
}

/** A member's answer to a newcomer who has been admitted: the group's credentials. */
export interface Admitted extends InvitedTo {
  readonly welcome: GroupWelcome;
  /** Whether this link admitted the device. If false, the device was a member before. */
  readonly isUser: boolean;
}
