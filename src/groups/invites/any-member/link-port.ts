/** The parts of a node that links need, and the messages between a newcomer and a member. Types only. */
import type { PeerId } from '../../../base/ids.ts';
import type { InvitedTo, GroupWelcome } from '../directory-agent.ts';
import type { Directory } from '../directory.ts';
import type { InviterPort } from '../inviter-client.ts';
import type { RunningGroups } from '../../lifecycle/running-groups.ts';

export interface AnyMemberLinkPort {
  readonly node: InviterPort;
  readonly directory: Directory;
  readonly running: RunningGroups;
}

/** The poke that precedes each question of a newcomer. It has `grant`, or the other three fields. */
export interface LinkRequest {
  /** The group's id. */
  readonly group: string;
  /** The hash of the link's token. */
  readonly link: string;
  /** The grant that the link carries. */
  readonly grant?: Uint8Array;
  /** The key that the newcomer has chosen, the newcomer's name, and the key's signatures of the two statements. */
  readonly key?: PeerId;
  readonly name?: string;
  readonly signatures?: readonly Uint8Array[];
}

/** A member's answer to a device that is not in the group. */
export interface Offer extends InvitedTo {
  /** Stands before everything that is signed in the group. It is a hash, and no secret. */
  readonly context: Uint8Array;
  /** The signed grants of the keys that can still admit somebody. */
  readonly grants: readonly Uint8Array[];
}

/** A member's answer to a device that is in. */
export interface Admitted extends InvitedTo {
  readonly welcome: GroupWelcome;
  /** Whether this link admitted the device. Otherwise it was a member before. */
  readonly isUser: boolean;
}
