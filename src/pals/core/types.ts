/** The inputs, effects and records of the friend graph. Pure. */
import type { PeerId } from '../../base/ids.ts';
import type { Random } from '../../base/random.ts';
import type { Gesture, GestureRefusal, Hello, SentGesture } from './gestures.ts';

/** All that we know about one peer. Immutable: a change makes a new record. */
export interface PalRecord {
  /** Our labels for it, sorted. `null` if we have not added it. */
  readonly lists: readonly string[] | null;
  /** Whether it acknowledged that we added it. `null` without an answer. */
  readonly receipt: boolean | null;
  /** Our last gesture to it: `hey` if we added it. */
  readonly mine: (Gesture & { readonly acked: boolean }) | null;
  /** Its last gesture to us: `hey` if it added us. */
  readonly theirs: Gesture | null;
  /** The last one that it sent. See {@link SentGesture}. */
  readonly incarnation: string | null;
}

export type PalsInput =
  | { readonly type: 'Meet'; readonly peer: PeerId; readonly lists: readonly string[] }
  | { readonly type: 'Part'; readonly peer: PeerId; readonly lists: readonly string[] }
  | { readonly type: 'GestureReceived'; readonly from: PeerId; readonly gesture: SentGesture }
  | { readonly type: 'HelloReceived'; readonly from: PeerId; readonly hello: Hello }
  /**
   * The answer to our gesture with that `seq`. `refused` has the reason if it was refused; `unreachable` and
   * `overloaded` mean that it got no answer.
   */
  | { readonly type: 'GestureAnswered'; readonly peer: PeerId; readonly seq: number; readonly refused?: string }
  | { readonly type: 'LinkUp'; readonly peer: PeerId }
  | { readonly type: 'LinkDown'; readonly peer: PeerId }
  | { readonly type: 'TimerFired'; readonly peer: PeerId };

/** A change of the friend graph. */
export interface PalsEvent {
  /** `meet` and `part`: we added or dropped the peer. `near` and `away`: it added or dropped us. */
  readonly type: 'meet' | 'part' | 'near' | 'away';
  readonly peer: PeerId;
}

/** News for the user: a peer added or dropped us. `reset`: it lost its data, and with them its friends. */
export interface PalsNotice {
  readonly type: 'added' | 'dropped' | 'reset';
  readonly peer: PeerId;
}

/** Why an input was refused. It then changed nothing and has no other effect. */
export type PalsRefusal = GestureRefusal | 'bad-list' | 'too-many-lists';

/** Something the shell must now do. */
export type PalsEffect =
  | { readonly type: 'SendGesture'; readonly to: PeerId; readonly gesture: SentGesture }
  | { readonly type: 'SendHello'; readonly to: PeerId; readonly hello: Hello }
  /** Replaces the timer of that peer. */
  | { readonly type: 'SetTimer'; readonly peer: PeerId; readonly delayMs: number }
  | { readonly type: 'Emit'; readonly event: PalsEvent }
  | { readonly type: 'Notify'; readonly notice: PalsNotice }
  | { readonly type: 'Save'; readonly peer: PeerId; readonly record: PalRecord }
  | { readonly type: 'Forget'; readonly peer: PeerId }
  | { readonly type: 'Refuse'; readonly reason: PalsRefusal };

export interface PalsOptions {
  readonly self: PeerId;
  /** Identifies our own directory, in 32 hex digits. */
  readonly incarnation: string;
  readonly random: Random;
  /** The most people whom we remember, strangers included. */
  readonly maxPals: number;
  /** All devices of whoever has that one. By default, everybody has one. */
  readonly devicesOf?: ((peer: PeerId) => readonly PeerId[]) | undefined;
  readonly maxLinks: number;
}
