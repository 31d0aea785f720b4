/**
 * The parameters of one topic's HyParView overlay. "Paper" is HyParView (Leitão, Pereira, Rodrigues, DSN 2007), section
 * 5.1. Sans-I/O.
 */

/** HyParView's parameters. Every peer of a topic should use the same values. */
export interface OverlayConfig {
  /**
   * The most neighbours in the active view, not counting leaves: peers that cannot be dialled, or that only receive or
   * only send. At least 2.
   * @defaultValue 5 peers (paper: fanout 4 + 1)
   */
  readonly activeViewSize: number;
  /**
   * The most peers in the passive view, which holds replacements for neighbours.
   * @defaultValue 30 peers (as in the HyParView paper)
   */
  readonly passiveViewSize: number;
  /**
   * The active random walk length (ARWL): the most hops of a ForwardJoin or a Shuffle. A higher TTL in a received
   * message is capped to it.
   * @defaultValue 6 hops (paper)
   */
  readonly activeWalkHops: number;
  /**
   * The passive random walk length (PRWL): with this many hops left, a ForwardJoin puts the newcomer into the passive
   * view.
   * @defaultValue 3 hops (paper)
   */
  readonly passiveWalkHops: number;
  /** How many peers of the active view a Shuffle lists (the paper's ka). @defaultValue 3 peers (paper) */
  readonly shuffleActive: number;
  /** How many peers of the passive view a Shuffle lists (the paper's kp). @defaultValue 4 peers (paper) */
  readonly shufflePassive: number;
  /**
   * The time between two Shuffles of this node, which varies by ± 10 %. The HyParView paper calls it a cycle.
   * @defaultValue 60,000 ms (as in iroh-gossip)
   */
  readonly shuffleIntervalMs: number;
  /**
   * The most anchors: long-lived links that newcomers cannot displace. Fewer than `activeViewSize`.
   * @defaultValue 4 links (all slots of the active view but one; measured: an attacker that floods a node with Joins
   *   then cannot eclipse it)
   */
  readonly maxAnchors: number;
  /**
   * The age at which a link to a neighbour counts as long-lived. The oldest such links, up to `maxAnchors` of them, are
   * anchors: they are never evicted from the active view to make room for a new neighbour. HyParView's random walks
   * also prefer long-lived links.
   * @defaultValue 120,000 ms, which is two default shuffle intervals (measured: this leaves a new overlay enough time
   *   to become a random graph before its oldest links are protected from eviction)
   */
  readonly anchorAgeMs: number;
  /**
   * How long a former neighbour is refused after this node dropped it for sending mostly invalid or repeated rumors.
   * @defaultValue 300,000 ms (our choice: a new neighbour is sent the rumors of the last ten minutes, so a peer that
   *   was dropped by mistake and returns after five has lost none)
   */
  readonly dismissedMs: number;
  /**
   * The most neighbours that are leaves: peers that cannot be dialled, or that only receive or only send.
   * @defaultValue 10 peers (our choice: enough for an overlay in which two of every three peers are leaves)
   */
  readonly maxLeaves: number;
  /**
   * How long a Join or Neighbor request may go unanswered, dial included.
   * @defaultValue 10,000 ms (our choice: twice the handshake timeout)
   */
  readonly requestTimeoutMs: number;
  /**
   * The most Join and Neighbor requests of this node that await an answer.
   * @defaultValue 16 (our choice: enough to fill an active view of 5 peers three times over)
   */
  readonly maxRequests: number;
  /**
   * The most Joins a second that may displace a neighbour from a full active view. Further newcomers are redirected to
   * other members.
   * @defaultValue 2 joins (our choice; without a limit, the overlay partitions when many join through one contact, as
   *   in Partisan issue #75)
   */
  readonly joinsPerSecond: number;
  /**
   * The most redirects to follow while joining. A peer that refuses a Join redirects it by naming other members.
   * @defaultValue 8 redirects (our choice: with five neighbours each, eight steps can reach up to 5^8 peers)
   */
  readonly maxRedirects: number;
  /**
   * How long a node that forwards a Shuffle remembers the previous hop, so that the reply can travel back.
   * @defaultValue 10,000 ms (our choice: a Shuffle travels 6 hops out and its reply 6 hops back, and each hop may take
   *   800 ms)
   */
  readonly walkMemoryMs: number;
  /**
   * The most forwarded Shuffles whose previous hop is remembered, so that the reply can travel back. The oldest is
   * forgotten first.
   * @defaultValue 64 walks (our choice: a node typically handles 7 messages in one shuffle interval, and this is about
   *   nine times as many)
   */
  readonly maxWalks: number;
  /**
   * The most Shuffles to forward for one neighbour in half a shuffle interval.
   * @defaultValue 8 walks (our choice: a wide margin, since a correct neighbour sends 0.6 Shuffles in that time on
   *   average)
   */
  readonly maxWalksPerNeighbor: number;
  /**
   * The initial delay before this node again asks peers that it knows to become neighbours, while its active view is
   * not full. The delay doubles with each attempt. The value has a second use: when the node forwards a random walk, it
   * prefers neighbours that have been linked to it for at least this long.
   * @defaultValue 2,000 ms (our choice: longer than the random walk of a ForwardJoin takes)
   */
  readonly repairFirstMs: number;
  /**
   * The longest back-off between attempts to fill the active view. It is also how long this node remembers a peer whose
   * Neighbor request it refused, in order to introduce that peer to the next one that it refuses.
   * @defaultValue 60,000 ms (our choice: the same as the default interval between two Shuffles)
   */
  readonly repairMaxMs: number;
}

export const DEFAULT_OVERLAY_CONFIG: OverlayConfig = Object.freeze({
  activeViewSize: 5,
  passiveViewSize: 30,
  activeWalkHops: 6,
  passiveWalkHops: 3,
  shuffleActive: 3,
  shufflePassive: 4,
  shuffleIntervalMs: 60_000,
  maxAnchors: 4,
  anchorAgeMs: 120_000,
  dismissedMs: 300_000,
  maxLeaves: 10,
  requestTimeoutMs: 10_000,
  maxRequests: 16,
  joinsPerSecond: 2,
  maxRedirects: 8,
  walkMemoryMs: 10_000,
  maxWalks: 64,
  maxWalksPerNeighbor: 8,
  repairFirstMs: 2_000,
  repairMaxMs: 60_000,
});

/**
 * The most contacts in one overlay message. As in the paper's Shuffle, that is the sender, 3 peers of its active view
 * and 4 of its passive view. The wire format fixes it, so it cannot be configured.
 */
export const MAX_CONTACTS = 8;

/** The settings that a user may choose. */
export type OverlayChoice = Partial<Pick<OverlayConfig, 'activeViewSize' | 'shuffleIntervalMs'>>;

/**
 * Completes a user's settings with the defaults. All slots of the active view but one can hold anchors: long-lived
 * links that newcomers cannot displace.
 */
export function overlayConfig({
  activeViewSize = DEFAULT_OVERLAY_CONFIG.activeViewSize,
  shuffleIntervalMs = DEFAULT_OVERLAY_CONFIG.shuffleIntervalMs,
}: OverlayChoice = {}): OverlayConfig {
  return { ...DEFAULT_OVERLAY_CONFIG, activeViewSize, shuffleIntervalMs, maxAnchors: activeViewSize - 1 };
}
