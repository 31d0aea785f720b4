/**
 * The bounded set of rumors that this node holds during proxy passing. Its own rumors and those that others passed to
 * it have the same form. Sans-I/O.
 */
import type { PeerId, RumorId } from '../../base/ids.ts';

export interface HeldRumor<Body> {
  readonly id: RumorId;
  readonly body: Body;
  readonly bytes: number;
  /**
   * The time at which this node stops waiting for a proxy to publish the rumor, and publishes the rumor itself (the end
   * of the embargo), in ms since 1970. With `passWaitMs`, it tries another proxy then.
   */
  deadlineMs: number;
  /** The hops that the rumor will have left at its receivers. */
  hops: number;
  /** The peer that passed the rumor here. It is this node's id for its own rumors, and if the disk does not say. */
  from: PeerId;
  /** The proxy to which the rumor was passed. */
  successor: PeerId | undefined;
  /** The successor has been poked on a link, and has not answered. */
  isUnanswered: boolean;
  /** This run has taken the rumor, and has passed it to nobody. A poke may arrive even if it ends in a refusal. */
  isUnsent: boolean;
  /**
   * The peers that handed the rumor to this node as a proxy, or to which this node handed it. None of them is chosen as
   * its proxy again, so the rumor cannot circle for ever.
   */
  readonly tried: Set<PeerId>;
  /** The local agent has received or published the rumor, so it must not be delivered again. */
  delivered: boolean;
  /** After its delay, the rumor goes to a proxy if there is one. */
  isToPass: boolean;
}

/** The further saved fields of a rumor with `passWaitMs`, whose walk outlasts many restarts. */
export interface Walk {
  readonly from: PeerId;
  readonly tried: readonly PeerId[];
  readonly isToPass: boolean;
  /** When this node gives up on proxies. */
  readonly untilMs: number;
  /** Set if the successor gets the rumor through its mailbox: when it was chosen. */
  readonly mailedMs?: number | undefined;
}

/** Where a rumor that this node holds for proxy passing came from and went to, for `app.explain`. */
export interface HeldRoute {
  /** The hops that the rumor has left at this node. */
  readonly hops: number;
  /** The peer that passed the rumor to this node; `undefined` if this node wrote it, or restored it from disk. */
  readonly from: PeerId | undefined;
  /** The proxy to which the rumor was passed. */
  readonly proxy: PeerId | undefined;
}

/** One peer's share of `maxHeld` and `maxHeldBytes` (our choice). */
const SHARE = 1 / 8;

export interface HeldLimits {
  readonly maxHeld: number;
  readonly maxHeldBytes: number;
}

export class HeldRumors<Rumor extends HeldRumor<unknown>> {
  readonly #limits: HeldLimits;
  /** The held rumors, oldest first. */
  readonly #rumors: Map<RumorId, Rumor> = new Map();
  #bytes = 0;

  constructor(limits: HeldLimits) {
    this.#limits = limits;
  }

  all(): readonly Rumor[] {
    return [...this.#rumors.values()];
  }

  get isEmpty(): boolean {
    return this.#rumors.size === 0;
  }

  get(id: RumorId): Rumor | undefined {
    // A fast path: every received rumor is looked up here, and even an empty `Map` would hash the id.
    if (this.#rumors.size === 0) return undefined;
    return this.#rumors.get(id);
  }

  /** Whether there is room for another rumor of this size. With 0, whether the held rumors are within the limits. */
  fits(bytes: number): boolean {
    const { maxHeld, maxHeldBytes } = this.#limits;
    return this.#rumors.size + Math.sign(bytes) <= maxHeld && this.#bytes + bytes <= maxHeldBytes;
  }

  /**
   * Whether the peer may pass one more rumor. All peers together may fill the capacity, and each an eighth of it. Own
   * rumors do not count: two friends whom those fill would refuse each other for ever.
   */
  admits(from: PeerId, bytes: number, our: PeerId): boolean {
    const { maxHeld, maxHeldBytes } = this.#limits;
    const passed = [...this.#rumors.values()].filter((rumor) => rumor.from !== our);
    const fit = (rumors: readonly Rumor[], share: number): boolean =>
      rumors.length < Math.ceil(maxHeld * share) &&
      rumors.reduce((sum, rumor) => sum + rumor.bytes, bytes) <= maxHeldBytes * share;
    const ofPeer = passed.filter((rumor) => rumor.from === from);
    return fit(passed, 1) && fit(ofPeer, SHARE);
  }

  add(rumor: Rumor): void {
    this.#rumors.set(rumor.id, rumor);
    this.#bytes += rumor.bytes;
  }

  delete(id: RumorId): void {
    this.#bytes -= this.#rumors.get(id)?.bytes ?? 0;
    this.#rumors.delete(id);
  }
}
