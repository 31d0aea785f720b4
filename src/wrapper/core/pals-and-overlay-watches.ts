/**
 * Keeps the gossip core informed of the peers that it may gossip with. It subscribes to two lists on this node: the
 * user's pals, and the neighbours in the topic's HyParView overlay. See test/rules.md#w24 and test/rules.md#w25.
 * Sans-I/O.
 */
import type { GossipConfig } from '../config.ts';
import type { HearTellEnforcement } from './hear-tell-enforcement.ts';
import type { GossipContext } from './gossip-context.ts';
import type { RequestedOverlayRole, PalsList } from './inputs-and-effects.ts';

/** The delay before retrying a refused local watch (Urbit, for pals). */
const LOCAL_RETRY_MS = 60_000;

export class PalsAndOverlayWatches<Body> {
  readonly #context: GossipContext<Body>;
  readonly #hearTell: HearTellEnforcement<Body>;
  /** The lists of pals whose watch was refused, and whose retry timer is running. */
  readonly #palsRetries: Set<PalsList> = new Set();
  /** True if the subscription to this node's list of overlay neighbours was refused, and a timer will retry it. */
  #overlayRetry = false;

  constructor(context: GossipContext<Body>, hearTell: HearTellEnforcement<Body>) {
    this.#context = context;
    this.#hearTell = hearTell;
  }

  started(): void {
    this.#context.emit({ type: 'WatchPals', list: 'targets' });
    this.#context.emit({ type: 'WatchPals', list: 'leeches' });
    this.joinOverlay();
  }

  palsRefused(list: PalsList, reason: string): void {
    this.#forgetPals(list);
    this.#palsRetries.add(list);
    this.#context.notice({ name: 'pals-refused', reason });
    this.#context.emit({ type: 'SetTimer', timer: { of: 'pals', list }, delayMs: LOCAL_RETRY_MS });
  }

  palsKicked(list: PalsList): void {
    this.#forgetPals(list);
    this.#context.emit({ type: 'WatchPals', list });
  }

  overlayRefused(reason: string): void {
    this.#forgetNeighbors();
    this.#overlayRetry = true;
    this.#context.notice({ name: 'overlay-refused', reason });
    this.#context.emit({ type: 'SetTimer', timer: { of: 'overlay' }, delayMs: LOCAL_RETRY_MS });
  }

  /**
   * Joins the topic's overlay: as a `member` if both `hear` and `tell` are `anybody`, as a `leaf` if only one is, and
   * otherwise not at all. Neighbours from an earlier join are forgotten.
   */
  joinOverlay(): void {
    this.#forgetNeighbors();
    this.#overlayRetry = false;
    const role = overlayRole(this.#context.config);
    if (role !== undefined) this.#context.emit({ type: 'WatchOverlay', role });
  }

  /**
   * Joins, rejoins or leaves the topic's overlay after `hear` or `tell` changed to or from `anybody`.
   * @param before the previous config
   */
  changed(before: GossipConfig): void {
    const role = overlayRole(this.#context.config);
    if (role === overlayRole(before)) return;
    if (this.#overlayRetry) this.#context.emit({ type: 'CancelTimer', timer: { of: 'overlay' } });
    if (role === undefined) this.#context.emit({ type: 'LeaveOverlay' });
    this.joinOverlay();
  }

  // Timers survive restarts, so this and `retryOverlay` act only if a retry was scheduled since the last start.

  retryPals(list: PalsList): void {
    if (this.#palsRetries.delete(list)) this.#context.emit({ type: 'WatchPals', list });
  }

  retryOverlay(): void {
    if (this.#overlayRetry) this.joinOverlay();
  }

  /**
   * Empties the gossip core's copy of the targets or leeches while it has no subscription to that list, because it
   * would miss the removal of a pal. Unlike in Urbit, no peer counts as a pal until a new subscription lists it again.
   */
  #forgetPals(list: PalsList): void {
    for (const peer of this.#context.peers.clear(list)) this.#hearTell.review(peer);
  }

  #forgetNeighbors(): void {
    for (const peer of this.#context.peers.clear('neighbors')) this.#hearTell.review(peer);
  }
}

/** The overlay role that a policy implies; `undefined` if the node stays out of the overlay. */
function overlayRole({ hear, tell }: GossipConfig): RequestedOverlayRole | undefined {
  if (hear !== 'anybody' && tell !== 'anybody') return undefined;
  return hear === tell ? 'member' : 'leaf';
}
