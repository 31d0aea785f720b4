/**
 * Chooses proxies for rumors, and avoids those that failed. With `pass: true`, a rumor goes to a random proxy half of
 * the time, as in Urbit. With `pass: 'stem'`, each node's choice of proxies is fixed for some minutes, as in
 * Dandelion++ (Fanti et al., 2018). See test/rules.md#publishing-and-passing and test/rules.md#stem. No peer ever
 * learns about another's failures. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { Random } from '../../base/random.ts';
import type { GossipContext } from './gossip-context.ts';
import type { HeldRumor } from './held-rumors.ts';

/** How long a peer that refused to be a proxy is not asked again, in ms (our choice). */
export const MISS_MS: number = 30 * 60_000;
/** An author who has no other proxy asks such a peer again after this time, in ms (our choice). */
export const LAST_RESORT_MS = 10_000;
/**
 * A proxy is not used for 24 hours once it has failed three times in a row (our choice). It fails if this node passes
 * it a rumor, and does not see that rumor published in time.
 */
export const MAX_FAILURES = 3;
export const BLOCKED_MS: number = 24 * 60 * 60_000;
/**
 * Under `pass: 'stem'`, routes last for an epoch: 10 minutes plus up to 60 s at random, so that nodes do not change
 * them together (our choice).
 */
export const EPOCH_MIN_MS = 600_000;
export const EPOCH_SPREAD_MS = 60_000;
/**
 * In each epoch, one node in five publishes the rumors passed to it, and the other four pass them on. That gives the
 * probability of 0.8 in test/rules.md#stem.
 */
export const DIFFUSERS_ONE_IN = 5;
/**
 * The most peers in each map (our choice: well above the default of 256 links). Under `tell: 'anybody'`, strangers can
 * be proxies.
 */
export const MAX_REMEMBERED = 1_000;

interface Epoch {
  readonly startMs: number;
  readonly endMs: number;
  readonly diffuses: boolean;
  /**
   * The next proxy for each peer that rumors come from, and under this node's id for its own rumors. When the map is
   * full, a new peer's route is not remembered, so no peer can evict this node's own route.
   */
  readonly successors: Map<PeerId, PeerId>;
}

export class ProxySelector<Body> {
  readonly #context: GossipContext<Body>;
  readonly #random: Random;
  /** The peers that refused to be a proxy, each with the time until which it is not asked. */
  readonly #misses: Map<PeerId, number> = new Map();
  readonly #failures: Map<PeerId, { readonly count: number; readonly untilMs: number }> = new Map();
  #epoch: Epoch | undefined;

  constructor(context: GossipContext<Body>) {
    this.#context = context;
    this.#random = context.random;
  }

  /** Whether a rumor goes through a proxy: Urbit's coin toss, also for own rumors. Otherwise it always does. */
  toss(): boolean {
    const { config, random } = this.#context;
    return config.pass !== true || random.below(2) === 1;
  }

  /** Whether any peer could be the proxy for a rumor that this node writes. */
  get hasAny(): boolean {
    return this.#subscribed.length > 0;
  }

  /**
   * A proxy for an own rumor that {@link next} has none for. The node would rather ask a peer whom it avoids than
   * publish the rumor, or hold it for hours.
   * @param tried the peers asked since its last wait. The refusals of other rumors must not hold this one up
   */
  lastResort(tried?: ReadonlySet<PeerId>): PeerId | undefined {
    const { online } = this;
    const isRested = (peer: PeerId): boolean =>
      tried?.has(peer) === false ||
      isOver((this.#misses.get(peer) ?? 0) - MISS_MS + LAST_RESORT_MS, this.#context.nowMs, LAST_RESORT_MS);
    return this.#palsFirst(online.length > 0 ? online : this.#subscribed.filter(isRested));
  }

  /** Chooses the next proxy; `undefined` means that the rumor is published. Each call may draw from the RNG. */
  next(rumor: HeldRumor<Body>): PeerId | undefined {
    return this.#context.config.pass === 'stem' ? this.#stem(rumor) : this.#coin(rumor);
  }

  missed(peer: PeerId): void {
    remember(this.#misses, peer, this.#context.nowMs + MISS_MS);
  }

  /** Forgets that a peer refused to be a proxy, because it has since subscribed, accepted a rumor or sent one. */
  responded(peer: PeerId): void {
    this.#misses.delete(peer);
  }

  /** Counts a failure of a proxy: this node passed it a rumor, and did not see that rumor published in time. */
  failed(peer: PeerId): void {
    const { nowMs } = this.#context;
    const last = this.#failures.get(peer);
    const count = last === undefined || isOver(last.untilMs, nowMs, BLOCKED_MS) ? 1 : last.count + 1;
    remember(this.#failures, peer, { count, untilMs: nowMs + BLOCKED_MS });
  }

  /** Clears a peer's failures, because a rumor that was passed to it was published. */
  succeeded(peer: PeerId): void {
    this.#failures.delete(peer);
  }

  #coin({ tried, isToPass }: HeldRumor<Body>): PeerId | undefined {
    return isToPass ? this.#any(this.online.filter((peer) => !tried.has(peer))) : undefined;
  }

  #stem({ from, tried }: HeldRumor<Body>): PeerId | undefined {
    const epoch = this.#current();
    const own = from === this.#context.our;
    if (!own && epoch.diffuses) return undefined;
    const candidates = this.online.filter((peer) => peer !== from);
    const fixed = epoch.successors.get(from);
    const stands = fixed !== undefined && candidates.includes(fixed);
    if (stands && !tried.has(fixed)) return fixed;
    const chosen = this.#palsFirst(candidates.filter((peer) => !tried.has(peer)));
    const hasRoom = own || fixed !== undefined || epoch.successors.size < MAX_REMEMBERED;
    // With the option `pass: 'stem'` (Dandelion's stem phase), this node passes all rumors from one peer to the same
    // proxy, so remember the choice. But keep a proxy that is already remembered for that peer and is still eligible.
    // It was skipped only because this rumor came from it or was sent to it before, so the new choice is for this rumor
    // alone.
    if (!stands && chosen !== undefined && hasRoom) epoch.successors.set(from, chosen);
    return chosen;
  }

  #palsFirst(candidates: readonly PeerId[]): PeerId | undefined {
    const { peers: circle } = this.#context;
    const mutuals = candidates.filter((peer) => circle.isPal('mutuals', peer));
    const targets = candidates.filter((peer) => circle.isPal('targets', peer));
    return this.#any(mutuals.length > 0 ? mutuals : targets.length > 0 ? targets : candidates);
  }

  #any(candidates: readonly PeerId[]): PeerId | undefined {
    return candidates.length === 0 ? undefined : candidates[this.#random.below(candidates.length)];
  }

  /**
   * The possible proxies: current subscribers that `tell` allows, so they run the agent and are online. Another device
   * of the user would hide nothing.
   */
  get #subscribed(): readonly PeerId[] {
    const { peers: circle, subscribers } = this.#context;
    return circle
      .everybody()
      .filter((peer) => subscribers.has(peer) && this.#context.mayTell(peer) && !circle.isOwn(peer));
  }

  /** The possible proxies that have not lately refused or failed. */
  get online(): readonly PeerId[] {
    const { nowMs } = this.#context;
    return this.#subscribed.filter((peer) => {
      const failures = this.#failures.get(peer);
      const blocked =
        failures !== undefined && failures.count >= MAX_FAILURES && !isOver(failures.untilMs, nowMs, BLOCKED_MS);
      return !blocked && isOver(this.#misses.get(peer) ?? 0, nowMs, MISS_MS);
    });
  }

  #current(): Epoch {
    const { nowMs } = this.#context;
    if (this.#epoch === undefined || nowMs >= this.#epoch.endMs || nowMs < this.#epoch.startMs) {
      const endMs = nowMs + EPOCH_MIN_MS + this.#random.below(EPOCH_SPREAD_MS);
      this.#epoch = {
        startMs: nowMs,
        endMs,
        diffuses: this.#random.below(DIFFUSERS_ONE_IN) === 0,
        successors: new Map(),
      };
    }
    return this.#epoch;
  }
}

function remember<Value>(map: Map<PeerId, Value>, peer: PeerId, value: Value): void {
  map.delete(peer);
  map.set(peer, value);
  keepNewest(map, MAX_REMEMBERED);
}

/** Whether a penalty of `lengthMs` has expired. It also expires if the clock was set back to before its start. */
function isOver(untilMs: number, nowMs: number, lengthMs: number): boolean {
  return nowMs >= untilMs || nowMs < untilMs - lengthMs;
}
