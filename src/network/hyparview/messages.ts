/**
 * HyParView's messages, and the inputs, effects and events of its state machine. The messages have the names of the
 * paper (cited in hyparview.ts). JoinReply is new (test/rules.md#h16); NeighborReply is the paper's unnamed answer to
 * Neighbor. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';

/**
 * A member of the topic and its signed address record. The core never looks inside the record: the caller checks it
 * first, and leaves out contacts whose record is invalid or says "not dialable".
 */
export interface OverlayContact {
  readonly peer: PeerId;
  readonly record: Uint8Array | undefined;
}

/**
 * The priority of a Neighbor request. `low` and `high` are HyParView's; `high` comes from a peer without neighbours.
 * `probe` heals partitions (test/rules.md#address-book).
 */
export type Priority = 'low' | 'high' | 'probe';

/**
 * Identifies a Join or Neighbor request and the neighbour link that it creates, so that a late message about an earlier
 * link is ignored (test/rules.md#h13). A u32 from a counter of the peer that sends the request.
 */
export type Generation = number;

export type Join = {
  readonly type: 'Join';
  readonly generation: Generation;
  readonly leaf: boolean;
  readonly record: Uint8Array | undefined;
};
/** The answer to a Join. `contacts`: at most 8 other members; after a refusal, the peers to ask instead. */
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
/**
 * The reply to HyParView's Neighbor message, by which a peer asks to join the receiver's active view. `offer` names a
 * third peer that is looking for a neighbour, which the requester can ask (test/rules.md#offers).
 */
export type NeighborReply = {
  readonly type: 'NeighborReply';
  readonly generation: Generation;
  readonly accepted: boolean;
  readonly offer: OverlayContact | null;
};
/**
 * Ends a neighbour link. `alive`: the sender stays in the topic. `offer`: another peer that is looking for a neighbour,
 * which the receiver can ask instead.
 */
export type Disconnect = {
  readonly type: 'Disconnect';
  readonly generation: Generation;
  readonly alive: boolean;
  readonly offer: OverlayContact | null;
};
/**
 * HyParView's Shuffle: a message that takes a random walk, so that its sender (`origin`) can exchange passive-view
 * entries with the node where the walk ends. `generation`: the number of the Join or Neighbor request that made the two
 * peers of this hop neighbours. `contacts`: the peers that the origin offers, at most 8. `nonce`: a 32-bit counter of
 * the origin's Shuffles, starting at 1, which matches a reply to its Shuffle.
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
 * The answer to a Shuffle, which returns along the Shuffle's path. A node also sends one unasked, with nonce 0, just
 * before a Disconnect, to suggest other peers to the neighbour that it drops (test/rules.md#h7). `contacts`: at most 8.
 */
export type ShuffleReply = {
  readonly type: 'ShuffleReply';
  readonly origin: PeerId;
  readonly nonce: number;
  readonly contacts: readonly OverlayContact[];
};

export type OverlayMessage =
  Join | JoinReply | ForwardJoin | Neighbor | NeighborReply | Disconnect | Shuffle | ShuffleReply;

/**
 * The nonce that marks an unsolicited HyParView ShuffleReply. A node sends such a message just before it disconnects a
 * neighbour, to suggest other peers to which that neighbour can connect.
 */
export const PARTING_NONCE = 0;

/**
 * The timers of the HyParView state machine. `shuffle` starts the periodic exchange of known peers with another member.
 * `requests` checks whether a Join or Neighbor request has timed out. `repair` retries the search for neighbours to
 * fill the active view. At most one timer of each kind is set at a time.
 */
export type OverlayTimer = 'shuffle' | 'requests' | 'repair';

/**
 * A node's role in an overlay. A `leaf` cannot be dialled, or only receives or only sends rumors. It links to members
 * without taking a slot of their active views, and accepts no neighbours itself (test/rules.md#leaves).
 */
export type OverlayRole = 'member' | 'leaf';

/** An input of the HyParView core. */
export type OverlayInput =
  /** The first input, with this node's address record. */
  | { readonly type: 'Started'; readonly role: OverlayRole; readonly record: Uint8Array | undefined }
  /**
   * This node has a new address record. If `isDialable` is true, other peers can now dial this node, so it stops being
   * a leaf (a node that takes no slot in active views) and becomes a full member of the overlay.
   */
  | { readonly type: 'RecordChanged'; readonly record: Uint8Array | undefined; readonly isDialable?: boolean }
  /** Join through one of these peers. The core asks the first 8, one after another. */
  | { readonly type: 'JoinRequested'; readonly contacts: readonly OverlayContact[] }
  /** Ask this peer from the topic's address book to become a neighbour, in case it is across a network partition. */
  | { readonly type: 'ProbeRequested'; readonly contact: OverlayContact }
  /**
   * Drop this neighbour and find another, because most of its recent rumors failed the app's schema, or were duplicates
   * of rumors that it had already sent to this node.
   */
  | { readonly type: 'Dismissed'; readonly peer: PeerId }
  /** These neighbours, oldest first, forward nothing. If the active view is full, one of them is replaced. */
  | { readonly type: 'SilenceNoticed'; readonly peers: readonly PeerId[] }
  /** A message arrived. The link has authenticated `from`. */
  | { readonly type: 'MessageReceived'; readonly from: PeerId; readonly message: OverlayMessage }
  | { readonly type: 'TimerFired'; readonly timer: OverlayTimer }
  /** The link to the peer closed, or its heartbeat failed. */
  | { readonly type: 'LinkLost'; readonly peer: PeerId }
  | { readonly type: 'ConnectFailed'; readonly peer: PeerId }
  /** Leave the topic. The core ignores all later inputs. */
  | { readonly type: 'LeaveRequested' };

/** An effect that the HyParView core asks its caller to perform. */
export type OverlayEffect =
  /**
   * Send a message over the existing link to the peer. If the link is gone, drop the message without reporting a
   * failure: the core learns of the lost link from the input `LinkLost`.
   */
  | { readonly type: 'Send'; readonly to: PeerId; readonly message: OverlayMessage }
  /** Send a request to the peer, and dial it first if there is no link. */
  | { readonly type: 'Connect'; readonly to: OverlayContact; readonly message: Join | Neighbor }
  /**
   * This topic no longer needs the link to the peer. Send the messages that are queued for the peer, and then close the
   * link, unless another topic or another part of the node still needs it.
   */
  | { readonly type: 'Close'; readonly peer: PeerId }
  | { readonly type: 'SetTimer'; readonly timer: OverlayTimer; readonly delayMs: number }
  | { readonly type: 'Emit'; readonly event: OverlayEvent };

/**
 * Why this node lost a neighbour. `displaced`: this node gave the neighbour's slot to another peer. `evicted`: the
 * neighbour gave this node's slot away. `left`: the neighbour left the topic. `lost`: the link failed. `leaving`: this
 * node left the topic. `dismissed`: the neighbour sent mostly invalid or repeated rumors.
 */
export type DownReason = 'displaced' | 'evicted' | 'left' | 'lost' | 'leaving' | 'dismissed';

/**
 * Why the core ignored a message, for metrics. A reason is no proof of malice: most also occur when two honest peers
 * send each other messages at the same time.
 */
export type IgnoredReason =
  'from-ourselves' | 'not-a-neighbor' | 'own-shuffle' | 'stale-generation' | 'too-many-shuffles' | 'unknown-reply';

export type OverlayEvent =
  | { readonly type: 'NeighborUp'; readonly peer: PeerId }
  | { readonly type: 'NeighborDown'; readonly peer: PeerId; readonly reason: DownReason }
  /**
   * This node has no neighbours in the topic, and no peers left to ask. The caller should pass in members from the
   * topic's address book, with the input `JoinRequested`. The event repeats with exponential back-off.
   */
  | { readonly type: 'Isolated' }
  /**
   * Newly received contacts, for the topic's address book. Contacts in a Shuffle that this node only forwards are
   * excluded: they are its neighbours' neighbours, and links to them would form cliques in the overlay.
   */
  | { readonly type: 'Learned'; readonly contacts: readonly OverlayContact[] }
  | {
      readonly type: 'Ignored';
      readonly peer: PeerId;
      readonly message: OverlayMessage['type'];
      readonly reason: IgnoredReason;
    };
