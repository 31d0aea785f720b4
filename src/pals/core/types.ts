/** The inputs, effects and records of the friend graph. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { Random } from '../../base/random.ts';
import type { Gesture, GestureRefusal, Hello, SentGesture } from './friend-messages.ts';

export interface OwnGesture extends Gesture {
  readonly acked: boolean;
  /** The `seq` of an earlier gesture that is higher, since the clock has gone back. The peer may still hold it. */
  readonly highest?: number;
  /** Set on the `bye` that answers a peer who holds a gesture which this node has forgotten. No user asked for it. */
  readonly isForced?: true;
}

/** The friendship state of one peer. Immutable: a change makes a new record. */
export interface PalRecord {
  /** The user's labels for the peer, sorted. `null` if this node has not added the peer. */
  readonly lists: readonly string[] | null;
  /** Whether the peer acknowledged (`true`) or refused (`false`) being added by this node. `null` without an answer. */
  readonly receipt: boolean | null;
  /** This node's last friendship message to the peer: `hey` if it has added the peer, `bye` if it has dropped it. */
  readonly mine: OwnGesture | null;
  /** The peer's last friendship message to this node: `hey` if it has added this node, `bye` if it has dropped it. */
  readonly theirs: Gesture | null;
  /** The id of the peer's database, as last received. A different id means that the peer has lost its data. */
  readonly incarnation: string | null;
}

export type PalsInput =
  | { readonly type: 'Meet'; readonly peer: PeerId; readonly lists: readonly string[] }
  | { readonly type: 'Part'; readonly peer: PeerId; readonly lists: readonly string[] }
  /** Says `bye` to a new device of a dropped friend, which may presume that the two are still mutuals. */
  | { readonly type: 'Decline'; readonly peer: PeerId }
  | { readonly type: 'GestureReceived'; readonly from: PeerId; readonly gesture: SentGesture }
  | { readonly type: 'HelloReceived'; readonly from: PeerId; readonly hello: Hello }
  /** The peer's answer to the gesture `seq`. `unreachable` and `overloaded` mean that it was not processed. */
  | { readonly type: 'GestureAnswered'; readonly peer: PeerId; readonly seq: number; readonly refused?: string }
  | { readonly type: 'LinkUp'; readonly peer: PeerId }
  | { readonly type: 'LinkDown'; readonly peer: PeerId }
  | { readonly type: 'TimerFired'; readonly peer: PeerId };

/** A change of the friend graph. @category Basics */
export interface PalsEvent {
  /** `meet` and `part`: this node added or dropped the peer. `near` and `away`: the peer added or dropped this node. */
  readonly type: 'meet' | 'part' | 'near' | 'away';
  readonly peer: PeerId;
}

/**
 * A notification for the user: a peer added or dropped this node. `reset`: the peer lost its data and its friends.
 * `ahead`: the peer holds a gesture that this node has forgotten.
 */
export interface PalsNotice {
  readonly type: 'added' | 'dropped' | 'reset' | 'ahead';
  readonly peer: PeerId;
}

/** Why an input was refused. A refused input changes nothing and has no other effect. */
export type PalsRefusal = GestureRefusal | 'bad-list' | 'too-many-lists';

/** An action that the caller of `step` must perform. */
export type PalsEffect =
  | { readonly type: 'SendGesture'; readonly to: PeerId; readonly gesture: SentGesture }
  | { readonly type: 'SendHello'; readonly to: PeerId; readonly hello: Hello }
  /** Sets the peer's retransmission timer, replacing any earlier one. */
  | { readonly type: 'SetTimer'; readonly peer: PeerId; readonly delayMs: number }
  | { readonly type: 'Emit'; readonly event: PalsEvent }
  | { readonly type: 'Notify'; readonly notice: PalsNotice }
  | { readonly type: 'Save'; readonly peer: PeerId; readonly record: PalRecord }
  | { readonly type: 'Forget'; readonly peer: PeerId }
  | { readonly type: 'Refuse'; readonly reason: PalsRefusal };

export interface PalsOptions {
  readonly self: PeerId;
  /** The random id of this node's database, in 32 hex digits. A new id tells peers that this node lost its data. */
  readonly incarnation: string;
  readonly random: Random;
  /** The most people in the friend graph's table, including those whom this node has not added. */
  readonly maxPals: number;
  /** Returns all devices of the person who owns a device. By default, each person has one. */
  readonly devicesOf?: ((peer: PeerId) => readonly PeerId[]) | undefined;
  readonly maxLinks: number;
}
