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
  /**
   * A rate-limit counter: how many HyParView Shuffle messages this neighbour has sent for this node to forward, since
   * the time in `walksSinceMs`. The count restarts after half a shuffle interval. Shuffles above the limit are counted,
   * but not forwarded.
   */
  walks: number;
  walksSinceMs: number;
  /**
   * Whether the neighbour has sent the unsolicited ShuffleReply with which a peer suggests other contacts just before
   * it disconnects. Only one is accepted per link.
   */
  sentParting: boolean;
}

export class ActiveView {
  readonly #config: OverlayConfig;
  readonly #random: Random;
  /** Neighbours that are not leaves, oldest first. At most `activeViewSize`. */
  readonly #members: NeighborLink[] = [];
  /**
   * The peer ids of the neighbours in the array `#members`, in the same order, so that a neighbour can be found quickly
   * by its id.
   */
  readonly #peers: PeerId[] = [];
  /** Neighbours that are leaves, oldest first. At most `maxLeaves`. */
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
   * The next hop of a random walk: a random neighbour other than the two given, through a long-lived link if possible.
   * HyParView takes any link, which has two drawbacks. Walks end at newcomers, which have no other links yet, so peers
   * that joined through the same contact form a cluster. And an attacker that floods Joins holds most young links, so
   * it captures the walks that should find neighbours for honest newcomers. Measured under that attack: with any link,
   * 91 to 98 % of the newcomers reached the overlay; with long-lived links, all did.
   */
  nextHop(except: PeerId, orExcept: PeerId, nowMs: number): NeighborLink | undefined {
    const others = this.#members.filter(({ contact: { peer } }) => peer !== except && peer !== orExcept);
    for (const ageMs of [this.#config.anchorAgeMs, this.#config.repairFirstMs]) {
      const old = others.filter(({ sinceMs }) => nowMs - sinceMs >= ageMs);
      if (old.length > 0) return pick(old, this.#random);
    }
    return pick(others, this.#random);
  }

  /**
   * The neighbour to drop when a full active view must make room: a random one, or the youngest if the new neighbour
   * comes from a probe, which heals partitions. Unlike in HyParView, the oldest links (anchors) are exempt.
   */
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
