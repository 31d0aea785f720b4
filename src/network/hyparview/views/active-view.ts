/**
 * HyParView's active view: this node's neighbours. Leaves (peers that cannot be dialled, or only receive or only send)
 * are held separately and do not count towards its size. The oldest links are anchors, which cannot be displaced
 * (test/rules.md#anchors). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import type { OverlayConfig } from '../config.ts';
import { pick } from '../random-choice.ts';
import type { OverlayContact, Generation } from '../messages.ts';

/** The state of the link to one neighbour. */
export interface NeighborLink {
  readonly contact: OverlayContact;
  readonly leaf: boolean;
  readonly sinceMs: number;
  generation: Generation;
  /** When this node last answered a Shuffle from the neighbour; `-Infinity` if never. */
  shuffledMs: number;
  /** Shuffles that the neighbour sent to forward since `walksSinceMs`, including those over the rate limit. */
  walks: number;
  walksSinceMs: number;
  /** Whether the neighbour has sent the contacts that precede a Disconnect. */
  sentParting: boolean;
}

export class ActiveView {
  readonly #config: OverlayConfig;
  readonly #random: Random;
  /** Neighbours that are not leaves, oldest first. At most `activeViewSize`. */
  readonly #members: NeighborLink[] = [];
  /** The ids of `#members`, in the same order, for a quick search. */
  readonly #peers: PeerId[] = [];
  /** Neighbours that are leaves, oldest first. Each has a link, so `limits.maxLinks` bounds them. */
  readonly #leaves: NeighborLink[] = [];

  constructor(config: OverlayConfig, random: Random) {
    this.#config = config;
    this.#random = random;
  }

  get members(): readonly NeighborLink[] {
    return this.#members;
  }

  get leaves(): readonly NeighborLink[] {
    return this.#leaves;
  }

  get isFull(): boolean {
    return this.#members.length >= this.#config.activeViewSize;
  }

  hasRoomForLeaf(): boolean {
    return this.#leaves.length < this.#config.maxLeaves;
  }

  get(peer: PeerId): NeighborLink | undefined {
    // A plain loop, because this is the hottest code in a simulation.
    for (let at = 0; at < this.#peers.length; at += 1) if (this.#peers[at] === peer) return this.#members[at];
    for (const link of this.#leaves) if (link.contact.peer === peer) return link;
    return undefined;
  }

  /** Adds a neighbour. The caller has made room for it. */
  add(contact: OverlayContact, leaf: boolean, generation: Generation, nowMs: number): void {
    const link: NeighborLink = {
      contact,
      leaf,
      sinceMs: nowMs,
      generation,
      shuffledMs: -Infinity,
      walksSinceMs: nowMs,
      walks: 0,
      sentParting: false,
    };
    (leaf ? this.#leaves : this.#members).push(link);
    if (!leaf) this.#peers.push(contact.peer);
  }

  remove(link: NeighborLink): void {
    const list = link.leaf ? this.#leaves : this.#members;
    const at = list.indexOf(link);
    if (at < 0) return;
    list.splice(at, 1);
    if (!link.leaf) this.#peers.splice(at, 1);
  }

  /**
   * The next hop of a random walk: a random neighbour other than the two given, through an old link if possible.
   * HyParView takes any link. But walks would end at newcomers, which have no other links yet, and cluster those that
   * joined through the same contact. In a flood of Joins the attacker holds the young links, and would catch honest
   * newcomers (measured: 91 to 98 % of them got in; with old links, all).
   */
  nextHop(except: PeerId, orExcept: PeerId, nowMs: number): NeighborLink | undefined {
    const others = this.#members.filter(({ contact: { peer } }) => peer !== except && peer !== orExcept);
    for (const ageMs of [this.#config.anchorAgeMs, this.#config.repairFirstMs]) {
      const old = others.filter(({ sinceMs }) => nowMs - sinceMs >= ageMs);
      if (old.length > 0) return pick(old, this.#random);
    }
    return pick(others, this.#random);
  }

  /** The neighbour to evict: a random one, or the youngest after a probe. Unlike in HyParView, anchors are exempt. */
  evictionCandidate(which: 'any' | 'youngest', nowMs: number): NeighborLink | undefined {
    const guests = this.#members.slice(this.#anchors(nowMs));
    return which === 'any' ? pick(guests, this.#random) : guests.at(-1);
  }

  #anchors(nowMs: number): number {
    const { maxAnchors, anchorAgeMs } = this.#config;
    let count = 0;
    for (const { sinceMs } of this.#members) {
      if (count >= maxAnchors || nowMs - sinceMs < anchorAgeMs) break;
      count += 1;
    }
    return count;
  }
}
