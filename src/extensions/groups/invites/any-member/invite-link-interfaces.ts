/** The parts of a node that any-member links need, and the messages between a newcomer and a member. Types only. */
import type { PeerId } from '../../../../base/ids.ts';
import type { InvitedTo, GroupWelcome } from '../group-registry-agent.ts';
import type { GroupRegistry } from '../group-registry.ts';
import type { InviterPort } from '../invite-redemption-client.ts';
import type { RunningGroups } from '../../lifecycle/running-groups.ts';

export interface AnyMemberLinkPort {
  readonly node: InviterPort;
  readonly registry: GroupRegistry;
  readonly running: RunningGroups;
}

/**
 * The poke before each question of a newcomer. The first has `grant`, and asks which link keys are unused. The second
 * has `key`, `name` and `signatures`, and asks for admission.
 */
export interface LinkRequest {
  readonly group: string;
  /** Identifies the invite link, by the hash of its secret token. */
  readonly link: string;
  /** The signed grant of the first link key, from the link, in case the member lacks it. */
  readonly grant?: Uint8Array;
  /** The key that the newcomer has chosen, the newcomer's name, and the key's signatures of the two statements. */
  readonly key?: PeerId;
  readonly name?: string;
  readonly signatures?: readonly Uint8Array[];
  /** The value of {@link AdmissionTerms.after} that the newcomer has signed. */
  readonly after?: number;
}

/** A member's answer to a device that is not in the group. */
export interface AdmissionTerms extends InvitedTo {
  /** The group's signing context for statements. It is a hash, and no secret. */
  readonly context: Uint8Array;
  /** The signed `add` statement of each of the invite link's keys that can still admit a new device to the group. */
  readonly grants: readonly Uint8Array[];
  /** For a former reader with void messages: its new grant must exclude its messages up to this sequence number. */
  readonly after?: number;
}

/** A member's answer to a newcomer who has been admitted: the group's credentials. */
export interface Admitted extends InvitedTo {
  readonly welcome: GroupWelcome;
  /** Whether this link admitted the device. Otherwise it was a member before. */
  readonly isUser: boolean;
  /** The id of the succession that the member follows, if the newcomer's grant names an earlier or a rival one. */
  readonly reign?: string;
}
