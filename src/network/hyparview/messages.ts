/**
 * The overlay's messages, and the inputs, effects and events of its core. Pure. The messages have the paper's names.
 * JoinReply is new (test/rules.md#h16); NeighborReply is the paper's unnamed answer to Neighbor.
 */
import type { PeerId } from '../../base/ids.ts';

/**
 * A member of the topic and its signed address record. The core never looks inside the record:
 * the shell checks it first, and leaves out contacts whose record is invalid or says "not dialable".
 */
export interface OverlayContact {
  readonly peer: PeerId;
  readonly record: Uint8Array | undefined;
}

/**
 * `low` and `high` are the paper's; `high` comes from a peer without neighbours. `probe`: see
 * test/rules.md#address-book.
 */
export type Priority = 'low' | 'high' | 'probe';

/** Identifies a request and the link it leads to (test/rules.md#h13). A u32, counted by the peer that asks. */
export type Generation = number;

export type Join = {
  readonly type: 'Join';
  readonly generation: Generation;
  readonly leaf: boolean;
  readonly record: Uint8Array | undefined;
};
/** `contacts`: at most 8 other members. After a refusal, the peers to ask instead. */
export type JoinReply = {
  readonly type: 'JoinReply';
  readonly generation: Generation;
  readonly accepted: boolean;
  readonly contacts: readonly OverlayContact[];
};
export type ForwardJoin = { readonly type: 'ForwardJoin'; readonly joiner: OverlayContact; readonly ttlHops: number };
export type Neighbor = {
  readonly type: 'Neighbor';
  readonly generation: Generation;
  readonly priority: Priority;
  readonly leaf: boolean;
  readonly record: Uint8Array | undefined;
};
/** `offer`: another peer that is looking for a neighbour (test/rules.md#offers). */
export type NeighborReply = {
  readonly type: 'NeighborReply';
  readonly generation: Generation;
  readonly accepted: boolean;
  readonly offer: OverlayContact | null;
};
/** `alive`: the sender stays in the topic. `offer`: as in NeighborReply. */
export type Disconnect = {
  readonly type: 'Disconnect';
  readonly generation: Generation;
  readonly alive: boolean;
  readonly offer: OverlayContact | null;
};
/**
 * `generation`: that of the link it comes over. `contacts`: at most 8. `nonce`: a u32 from 1, new for each Shuffle of
 * an origin.
 */
export type Shuffle = {
  readonly type: 'Shuffle';
  readonly generation: Generation;
  readonly origin: PeerId;
  readonly nonce: number;
  readonly ttlHops: number;
  readonly contacts: readonly OverlayContact[];
};
/**
 * Returns along the walk of its Shuffle. With nonce 0 it answers none, but comes before a Disconnect
 * (test/rules.md#h7). `contacts`: at most 8.
 */
export type ShuffleReply = {
  readonly type: 'ShuffleReply';
  readonly origin: PeerId;
  readonly nonce: number;
  readonly contacts: readonly OverlayContact[];
};

export type OverlayMessage =
  Join | JoinReply | ForwardJoin | Neighbor | NeighborReply | Disconnect | Shuffle | ShuffleReply;

/** The nonce of the ShuffleReply before a Disconnect. */
export const PARTING_NONCE = 0;

/**
 * `requests`: a request may have expired. `repair`: look for neighbours again. At most one of each is set at a time.
 */
export type OverlayTimer = 'shuffle' | 'requests' | 'repair';

/** Leaves cannot be dialled, or only hear or only tell (test/rules.md#leaves). */
export type OverlayRole = 'member' | 'leaf';

/** Something that happened. */
export type OverlayInput =
  /** The first input, with our own record. */
  | { readonly type: 'Started'; readonly role: OverlayRole; readonly record: Uint8Array | undefined }
  /** Our own record is new. With `isDialable`, a leaf becomes a member. */
  | { readonly type: 'RecordChanged'; readonly record: Uint8Array | undefined; readonly isDialable?: boolean }
  /** Join through one of these peers. The core asks the first 8, one after another. */
  | { readonly type: 'JoinRequested'; readonly contacts: readonly OverlayContact[] }
  /** Make this peer from the address book a neighbour, in case it is in another part of the topic. */
  | { readonly type: 'ProbeRequested'; readonly contact: OverlayContact }
  /** Most of what a neighbour sends is of no use, so another one is to get its place. */
  | { readonly type: 'Dismissed'; readonly peer: PeerId }
  /** These neighbours pass nothing on, the oldest first. Another peer is to get the place of one, if it needs one. */
  | { readonly type: 'SilenceNoticed'; readonly peers: readonly PeerId[] }
  /** The link has authenticated `from`. */
  | { readonly type: 'MessageReceived'; readonly from: PeerId; readonly message: OverlayMessage }
  | { readonly type: 'TimerFired'; readonly timer: OverlayTimer }
  /** The link closed or its heartbeat failed. */
  | { readonly type: 'LinkLost'; readonly peer: PeerId }
  | { readonly type: 'ConnectFailed'; readonly peer: PeerId }
  /** Leave the topic. The core ignores all later inputs. */
  | { readonly type: 'LeaveRequested' };

/** Something the shell must now do. */
export type OverlayEffect =
  /** Send over the open link. If it is gone, do nothing: `LinkLost` has come or will. */
  | { readonly type: 'Send'; readonly to: PeerId; readonly message: OverlayMessage }
  /** Send over the open link, or dial first. */
  | { readonly type: 'Connect'; readonly to: OverlayContact; readonly message: Join | Neighbor }
  /** This topic no longer needs the link. Send what is queued first, and keep the link if something else needs it. */
  | { readonly type: 'Close'; readonly peer: PeerId }
  | { readonly type: 'SetTimer'; readonly timer: OverlayTimer; readonly delayMs: number }
  | { readonly type: 'Emit'; readonly event: OverlayEvent };

/**
 * Why we lost a neighbour. `displaced`: we gave its place to another peer. `evicted`: it gave ours away. `left`: it
 * left the topic.
 * `lost`: the link failed. `leaving`: we left the topic. `dismissed`: most of what it sent was of no use.
 */
export type DownReason = 'displaced' | 'evicted' | 'left' | 'lost' | 'leaving' | 'dismissed';

/** Why the core ignored a message, for counters. No proof of malice: most of these also happen when messages cross. */
export type IgnoredReason =
  'from-ourselves' | 'not-a-neighbor' | 'own-shuffle' | 'stale-generation' | 'too-many-shuffles' | 'unknown-reply';

export type OverlayEvent =
  | { readonly type: 'NeighborUp'; readonly peer: PeerId }
  | { readonly type: 'NeighborDown'; readonly peer: PeerId; readonly reason: DownReason }
  /**
   * No neighbours, and no peers left to ask. The shell answers with a `JoinRequested` from its address book. Repeats,
   * less and less often.
   */
  | { readonly type: 'Isolated' }
  /**
   * Contacts for the address book. Not those in Shuffles that we only pass on: they are our neighbours' neighbours, and
   * links among them make cliques.
   */
  | { readonly type: 'Learned'; readonly contacts: readonly OverlayContact[] }
  | {
      readonly type: 'Ignored';
      readonly peer: PeerId;
      readonly message: OverlayMessage['type'];
      readonly reason: IgnoredReason;
    };
