/**
 * The settings of one topic's overlay. Pure.
 * "Paper" is HyParView (Leitão, Pereira, Rodrigues, DSN 2007), section 5.1.
 */

/** Every peer of a topic should run the same values. */
export interface OverlayConfig {
  /** Neighbours; leaves come on top. At least 2. @defaultValue 5 peers (paper: fanout 4 + 1) */
  readonly activeViewSize: number;
  /** Members known as replacements. @defaultValue 30 peers (paper) */
  readonly passiveViewSize: number;
  /** ARWL: how far a ForwardJoin or a Shuffle walks, whatever it claims. @defaultValue 6 hops (paper) */
  readonly activeWalkHops: number;
  /**
   * PRWL: with this many hops left, a ForwardJoin puts the newcomer into the passive view.
   * @defaultValue 3 hops (paper)
   */
  readonly passiveWalkHops: number;
  /** ka: peers of the active view in a Shuffle. @defaultValue 3 peers (paper) */
  readonly shuffleActive: number;
  /** kp: peers of the passive view in a Shuffle. @defaultValue 4 peers (paper) */
  readonly shufflePassive: number;
  /** Time between two of our Shuffles, ± 10 %: the paper's cycle. @defaultValue 60,000 ms (iroh-gossip) */
  readonly shuffleIntervalMs: number;
  /**
   * Old links that cannot be displaced. Fewer than `activeViewSize`.
   * @defaultValue 4 links (measured: with one place left, floods of Joins no longer eclipse nodes)
   */
  readonly maxAnchors: number;
  /**
   * Age at which a link can be an anchor, and walks prefer it.
   * @defaultValue 120,000 ms (measured: two shuffle intervals keep a new overlay random)
   */
  readonly anchorAgeMs: number;
  /**
   * How long a dismissed neighbour gets no place with us.
   * @defaultValue 300,000 ms (our choice: half of the time for which newcomers get what they missed. So if we were
   * wrong, nothing is lost)
   */
  readonly dismissedMs: number;
  /** Neighbours that are leaves. @defaultValue 10 peers (our choice: enough when two of three peers are leaves) */
  readonly maxLeaves: number;
  /**
   * How long a Join or a Neighbor may go unanswered, dial included.
   * @defaultValue 10,000 ms (our choice: twice the handshake timeout)
   */
  readonly requestTimeoutMs: number;
  /** Our own Joins and Neighbors that await an answer. @defaultValue 16 (our choice: three full active views) */
  readonly maxRequests: number;
  /**
   * Joins a second that may displace a neighbour; further ones are redirected.
   * @defaultValue 2 joins (our choice; see Partisan issue #75: islands when many join through one contact)
   */
  readonly joinsPerSecond: number;
  /**
   * Refusals of our Join after which we no longer ask the contacts they name.
   * @defaultValue 8 refusals (our choice: 5^8 peers)
   */
  readonly maxRedirects: number;
  /** How long we remember where a Shuffle came from. @defaultValue 10,000 ms (our choice: 12 hops of 800 ms) */
  readonly walkMemoryMs: number;
  /**
   * Shuffles remembered that way; the oldest goes first.
   * @defaultValue 64 walks (our choice: nine times the 7 messages of a cycle)
   */
  readonly maxWalks: number;
  /** Shuffles we pass on for one neighbour in half an interval. @defaultValue 8 walks (our choice: 0.6 are usual) */
  readonly maxWalksPerNeighbor: number;
  /**
   * First wait before we ask known peers again; it doubles each time. Walks avoid links younger than this.
   * @defaultValue 2,000 ms (our choice: longer than a ForwardJoin walks)
   */
  readonly repairFirstMs: number;
  /**
   * The longest such wait, and how long a refused peer is offered to others.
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

/** Fills in the defaults. As there, all places of the active view but one can be anchors. */
export function overlayConfig({
  activeViewSize = DEFAULT_OVERLAY_CONFIG.activeViewSize,
  shuffleIntervalMs = DEFAULT_OVERLAY_CONFIG.shuffleIntervalMs,
}: OverlayChoice = {}): OverlayConfig {
  return { ...DEFAULT_OVERLAY_CONFIG, activeViewSize, shuffleIntervalMs, maxAnchors: activeViewSize - 1 };
}
