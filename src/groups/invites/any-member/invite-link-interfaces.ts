/** The parts of a node that any-member links need, and the messages between a newcomer and a member. Types only. */
import type { PeerId } from '../../../base/ids.ts';
import type { InvitedTo, GroupWelcome } from '../group-registry-agent.ts';
import type { GroupRegistry } from '../group-registry.ts';
import type { InviterPort } from '../invite-redemption-client.ts';
import type { RunningGroups } from '../../lifecycle/running-groups.ts';

export interface AnyMemberLinkPort {
  readonly node: InviterPort;
  readonly directory: GroupRegistry;
  readonly running: RunningGroups;
}

/**
 * A newcomer's request to a member, sent as a poke before the newcomer subscribes for the answer. The first request has
 * the `grant` from the invite link, and asks which link keys are free. The second has `key`, `name` and `signatures`,
 * and asks for admission by one of them.
 */
export interface LinkRequest {
  readonly group: string;
  /** Identifies the invite link, by the hash of its secret token. */
  readonly link: string;
  /**
   * An invite link has one link key for each use, and contains the signed grant of the first of them. This is that
   * grant, for a member who has not received it yet.
   */
  readonly grant?: Uint8Array;
  /**
   * The link key that the newcomer has chosen. `name` is the newcomer's name. `signatures` are the link key's
   * signatures of two statements: the one that admits the newcomer, and the key's own goodbye.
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
