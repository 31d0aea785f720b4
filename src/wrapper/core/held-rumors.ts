/**
 * Rumors that a proxy has, or is to get. Pure. Our own and those that others passed to us look the same.
 */
import type { PeerId, RumorId } from '../../base/ids.ts';

export interface HeldRumor<Body> {
  readonly id: RumorId;
  readonly body: Body;
  readonly bytes: number;
  /** When we publish it ourselves, in ms since 1970. */
  deadlineMs: number;
  /** Hops left for its receivers. */
  hops: number;
  /** The peer that passed it to us; ourselves for our own, and after a restart. */
  from: PeerId;
  /** The proxy that has it. */
  successor: PeerId | undefined;
  /** Peers that had it before or after us. We do not pass it to them again, so every loop ends. */
  readonly tried: Set<PeerId>;
  /** The agent has it. */
  delivered: boolean;
  /** Its random wait before it leaves is not over. */
  leaving: boolean;
  /** After that wait it goes to a proxy, if there is one. */
  isToPass: boolean;
}

/** The way of such a rumor, for people. */
export interface HeldRoute {
  /** How far it may still go from here. */
  readonly hops: number;
  /** The peer that passed it to us. `undefined`: ourselves, or it came before a restart. */
  readonly from: PeerId | undefined;
  /** The proxy that has it. */
  readonly proxy: PeerId | undefined;
}

/** The share of all places that one peer gets (our choice). */
const SHARE = 1 / 8;

export interface HeldLimits {
  readonly maxHeld: number;
  readonly maxHeldBytes: number;
}

export class HeldRumors<Body> {
  readonly #limits: HeldLimits;
  /** Oldest first. */
  readonly #rumors: Map<RumorId, HeldRumor<Body>> = new Map();
  #bytes = 0;

  constructor(limits: HeldLimits) {
    this.#limits = limits;
  }

  all(): readonly HeldRumor<Body>[] {
    return [...this.#rumors.values()];
  }

  get(id: RumorId): HeldRumor<Body> | undefined {
    // Each rumor is looked up here, and a `Map` hashes its id even when it is empty.
    if (this.#rumors.size === 0) return undefined;
    return this.#rumors.get(id);
  }

  /** Whether there is room for a rumor of so many bytes. 0: for those that are here. */
  fits(bytes: number): boolean {
    const { maxHeld, maxHeldBytes } = this.#limits;
    return this.#rumors.size + Math.sign(bytes) <= maxHeld && this.#bytes + bytes <= maxHeldBytes;
  }

  /** Whether the peer may bring one more. Together they get all places, and each an eighth. */
  admits(from: PeerId, bytes: number): boolean {
    let [count, held] = [1, bytes];
    for (const rumor of this.#rumors.values()) {
      if (rumor.from !== from) continue;
      count += 1;
      held += rumor.bytes;
    }
    const { maxHeld, maxHeldBytes } = this.#limits;
    return this.fits(bytes) && count <= Math.ceil(maxHeld * SHARE) && held <= maxHeldBytes * SHARE;
  }

  /** The one that goes first when we need room for our own: the oldest that others brought, if there is one. */
  surplus(our: PeerId): HeldRumor<Body> | undefined {
    for (const rumor of this.#rumors.values()) if (rumor.from !== our) return rumor;
    return this.#rumors.values().next().value;
  }

  add(rumor: HeldRumor<Body>): void {
    this.#rumors.set(rumor.id, rumor);
    this.#bytes += rumor.bytes;
  }

  delete(id: RumorId): void {
    this.#bytes -= this.#rumors.get(id)?.bytes ?? 0;
    this.#rumors.delete(id);
  }
}
