/**
 * The parameters of one topic's HyParView overlay. "Paper" is HyParView (Leitão, Pereira, Rodrigues, DSN 2007), section
 * 5.1. Sans-I/O.
 */

/** HyParView's parameters. Every peer of a topic should use the same values. */
export interface OverlayConfig {
  /** The most neighbours, not counting leaves. At least 2. @defaultValue 5 peers (paper: fanout 4 + 1) */
  readonly activeViewSize: number;
  /** Size of the passive view, which holds replacements for neighbours. @defaultValue 30 peers (paper) */
  readonly passiveViewSize: number;
  /** ARWL: the most hops of a ForwardJoin or a Shuffle, whatever its TTL. @defaultValue 6 hops (paper) */
  readonly activeWalkHops: number;
  /**
   * PRWL: with this many hops left, a ForwardJoin puts the newcomer into the passive view.
   * @defaultValue 3 hops (paper)
   */
  readonly passiveWalkHops: number;
  /** How many peers of the active view a Shuffle lists (the paper's ka). @defaultValue 3 peers (paper) */
  readonly shuffleActive: number;
  /** How many peers of the passive view a Shuffle lists (the paper's kp). @defaultValue 4 peers (paper) */
  readonly shufflePassive: number;
  /** Time between two Shuffles, ± 10 %: the paper's cycle. @defaultValue 60,000 ms (iroh-gossip) */
  readonly shuffleIntervalMs: number;
  /**
   * The most anchors: long-lived links that cannot be displaced. Fewer than `activeViewSize`.
   * @defaultValue 4 links (measured: with one slot left, floods of Joins no longer eclipse nodes)
   */
  readonly maxAnchors: number;
  /**
   * Age at which a link can be an anchor, and walks prefer it.
   * @defaultValue 120,000 ms (measured: two shuffle intervals keep a new overlay random)
   */
  readonly anchorAgeMs: number;
  /**
   * How long a neighbour that sent mostly invalid or repeated rumors is refused.
   * @defaultValue 300,000 ms (our choice: it gets the last ten minutes of rumors on return, so a mistake loses none)
   */
  readonly dismissedMs: number;
  /**
   * With this many leaves, a member refuses a leaf's request of low priority. The node's links bound the others.
   * @defaultValue 10 peers (our choice: two of three peers may be leaves)
   */
  readonly maxLeaves: number;
  /**
   * How long a Join or Neighbor request may go unanswered, dial included.
   * @defaultValue 10,000 ms (our choice: twice the handshake timeout)
   */
  readonly requestTimeoutMs: number;
  /** The most unanswered Join and Neighbor requests. @defaultValue 16 (our choice: three times the active view) */
  readonly maxRequests: number;
  /**
   * Joins a second that may displace a neighbour; further ones are redirected.
   * @defaultValue 2 joins (our choice; see Partisan issue #75: islands when many join through one contact)
   */
  readonly joinsPerSecond: number;
  /** The most redirects to follow while joining. @defaultValue 8 redirects (our choice: they reach up to 5^8 peers) */
  readonly maxRedirects: number;
  /**
   * How long the return route of a forwarded Shuffle is remembered.
   * @defaultValue 10,000 ms (our choice: 12 hops of 800 ms)
   */
  readonly walkMemoryMs: number;
  /**
   * The most return routes of Shuffles to remember; the oldest goes first.
   * @defaultValue 64 walks (our choice: nine times the 7 messages of a cycle)
   */
  readonly maxWalks: number;
  /**
   * The most Shuffles to forward for one neighbour in half a shuffle interval.
   * @defaultValue 8 walks (our choice: 0.6 are usual)
   */
  readonly maxWalksPerNeighbor: number;
  /**
   * The first back-off before known peers are asked again to fill the active view; it doubles each time. Walks avoid
   * links younger than this.
   * @defaultValue 2,000 ms (our choice: longer than a ForwardJoin walks)
   */
  readonly repairFirstMs: number;
  /**
   * The cap of the back-off that starts at `repairFirstMs`, and how long a refused peer is offered to others.
   * @defaultValue 60,000 ms (our choice: a shuffle interval)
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

/** Contacts in one message (paper: 1 + ka + kp). Part of the wire format, so it cannot be configured. */
export const MAX_CONTACTS = 8;

/** The settings that a user may choose. */
export type OverlayChoice = Partial<Pick<OverlayConfig, 'activeViewSize' | 'shuffleIntervalMs'>>;

/** Completes a user's choice with the defaults. All slots of the active view but one can be anchors. */
export function overlayConfig({
  activeViewSize = DEFAULT_OVERLAY_CONFIG.activeViewSize,
  shuffleIntervalMs = DEFAULT_OVERLAY_CONFIG.shuffleIntervalMs,
}: OverlayChoice = {}): OverlayConfig {
  return { ...DEFAULT_OVERLAY_CONFIG, activeViewSize, shuffleIntervalMs, maxAnchors: activeViewSize - 1 };
}
