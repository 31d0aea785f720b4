/**
 * HyParView's two partial views together: moves members between them, and chooses the contacts to send to others. The
 * views stay bounded and disjoint, and never contain this node. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS } from '../config.ts';
import type { OverlayConfig } from '../config.ts';
import { sample } from '../random-choice.ts';
import { PARTING_NONCE } from '../messages.ts';
import type { OverlayContact, DownReason, Generation, OverlayRole } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import { ActiveView } from './active-view.ts';
import type { NeighborLink } from './active-view.ts';
import { PassiveView } from './passive-view.ts';

export class PartialViews {
  readonly active: ActiveView;
  readonly passive: PassiveView;
  readonly self: PeerId;
  role: OverlayRole = 'member';
  /** This node's id and address record. */
  me: OverlayContact;
  readonly #config: OverlayConfig;
  readonly #random: Random;
  readonly #step: StepContext;
  /**
   * For each former neighbour that was dropped for sending mostly invalid or repeated rumors, the time until which it
   * is refused. Holds at most as many peers as the passive view, and forgets the oldest.
   */
  readonly #dismissed = new Map<PeerId, number>();
  #hasChurn = true;

  constructor(self: PeerId, config: OverlayConfig, random: Random, step: StepContext) {
    this.self = self;
    this.me = { peer: self, record: undefined };
    this.#config = config;
    this.#random = random;
    this.#step = step;
    this.active = new ActiveView(config, random);
    this.passive = new PassiveView(config.passiveViewSize, random);
  }

  /**
   * Whether the topic has so few members that this node may know them all. This is assumed while the passive view,
   * HyParView's list of known peers that are not neighbours, is not full.
   */
  get isSmall(): boolean {
    return this.passive.contacts.length < this.#config.passiveViewSize;
  }

  /**
   * How many hops this node's HyParView Shuffle messages travel, which exchange samples of known peers. One hop
   * suffices if the topic has too few members to fill the passive view, since each neighbour then knows nearly all of
   * them.
   */
  get shuffleHops(): number {
    return this.isSmall ? 1 : this.#config.activeWalkHops;
  }

  /**
   * Whether, since the last call, this node has learned of a new member, or a neighbour has left the topic or lost its
   * link. Moves between the active and the passive view do not count.
   */
  takeChurn(): boolean {
    const hadNews = this.#hasChurn;
    this.#hasChurn = false;
    return hadNews;
  }

  isNeighbor(peer: PeerId): boolean {
    return this.active.get(peer) !== undefined;
  }

  /**
   * Whether a peer that sends a Join or a Neighbor request may become a neighbour. The caller checks separately whether
   * the active view has room. If this node is itself a leaf, it admits nobody.
   */
  mayAdmit(peer: PeerId, leaf: boolean): boolean {
    if (this.isDismissed(peer)) return false;
    return this.role === 'member' && (!leaf || this.active.get(peer)?.leaf === true || this.active.hasRoomForLeaf());
  }

  /**
   * Adds a peer to the active view, as a neighbour. If the view is full, another neighbour is evicted and returned.
   * @param isProbed whether the link comes from a probe, which heals partitions. A full active view then evicts its
   *   most recently added neighbour, and not a random one
   * @param offer the peer that the new neighbour evicted from its own view to make room for this node. If this node
   *   evicts a neighbour too, it tells that neighbour about `offer`, so that the two evicted peers can link to each
   *   other
   */
  link(
    contact: OverlayContact,
    leaf: boolean,
    generation: Generation,
    isProbed: boolean,
    offer: OverlayContact | null = null,
  ): OverlayContact | null {
    const known = this.active.get(contact.peer);
    if (known !== undefined && known.leaf === leaf) {
      // The peer is already in the active view, but may have reconnected before this node noticed that the old link was
      // dead (test/rules.md#h12). So store the new link's generation, the number by which late messages about an
      // earlier link are recognised and ignored.
      known.generation = generation;
      return null;
    }
    if (known !== undefined) this.down(known, 'displaced');
    const displaced =
      leaf || !this.active.isFull
        ? undefined
        : this.active.evictionCandidate(isProbed ? 'youngest' : 'any', this.#step.nowMs);
    if (displaced !== undefined) this.disconnect(displaced, 'displaced', offer);
    this.passive.remove(contact.peer);
    this.active.add(contact, leaf, generation, this.#step.nowMs);
    this.#step.emit({ type: 'NeighborUp', peer: contact.peer });
    return displaced?.contact ?? null;
  }

  /**
   * Drops a neighbour from the active view. Before the HyParView Disconnect message, it sends the neighbour a list of
   * other members of the overlay, from which the neighbour can choose a replacement (test/rules.md#h7).
   */
  disconnect(link: NeighborLink, reason: DownReason, offer: OverlayContact | null): void {
    const { peer } = link.contact;
    this.#step.send(peer, {
      type: 'ShuffleReply',
      origin: peer,
      nonce: PARTING_NONCE,
      contacts: this.replyFor(peer, MAX_CONTACTS),
    });
    this.#step.send(peer, {
      type: 'Disconnect',
      generation: link.generation,
      alive: reason !== 'leaving',
      offer: offer?.peer === peer ? null : offer,
    });
    this.down(link, reason);
    this.#step.perform({ type: 'Close', peer });
    this.demote(link);
  }

  /**
   * Drops a neighbour that sent mostly invalid or repeated rumors, and refuses it as a neighbour for the next
   * `config.dismissedMs` milliseconds.
   */
  dismiss(link: NeighborLink): void {
    const { peer } = link.contact;
    this.disconnect(link, 'dismissed', null);
    this.passive.remove(peer);
    this.#dismissed.delete(peer);
    this.#dismissed.set(peer, this.#step.nowMs + this.#config.dismissedMs);
    keepNewest(this.#dismissed, this.#config.passiveViewSize);
  }

  isDismissed(peer: PeerId): boolean {
    return this.#dismissed.size > 0 && (this.#dismissed.get(peer) ?? 0) > this.#step.nowMs;
  }

  /**
   * Sends HyParView's Disconnect message to a peer that has this node in its active view, when this node has no
   * matching entry in its own.
   */
  denyLink(peer: PeerId, generation: Generation): void {
    this.#step.send(peer, { type: 'Disconnect', generation, alive: true, offer: null });
  }

  /** Tells the caller that this topic no longer needs the link to the peer, unless the peer is a neighbour. */
  release(peer: PeerId): void {
    if (!this.isNeighbor(peer)) this.#step.perform({ type: 'Close', peer });
  }

  down(link: NeighborLink, reason: DownReason): void {
    this.#hasChurn ||= reason === 'lost' || reason === 'left';
    this.active.remove(link);
    this.#step.emit({ type: 'NeighborDown', peer: link.contact.peer, reason });
  }

  /** Moves a former neighbour to the passive view (test/rules.md#h6), unless it is a leaf. */
  demote({ contact, leaf }: NeighborLink): void {
    if (!leaf) this.passive.add(contact);
  }

  /**
   * Adds contacts to the passive view. Returns those that are neither ourselves nor neighbours.
   * @param sent the contacts we sent in exchange, which are evicted first (test/rules.md#h9)
   */
  integrate(contacts: readonly OverlayContact[], sent: readonly OverlayContact[] = []): OverlayContact[] {
    const strangers = contacts
      .slice(0, MAX_CONTACTS)
      .filter(({ peer }) => peer !== this.self && !this.isNeighbor(peer) && !this.isDismissed(peer));
    for (const contact of strangers) {
      this.#hasChurn ||= !this.passive.has(contact.peer);
      this.passive.add(contact, sent);
    }
    if (strangers.length > 0) this.#step.emit({ type: 'Learned', contacts: strangers });
    return strangers;
  }

  /**
   * Contacts to send to a peer: from the passive view and, if that is too small, our neighbours. Neighbours come last,
   * because links between them form triangles, which shorten the reach of a flood.
   */
  replyFor(peer: PeerId, count: number): OverlayContact[] {
    const known = this.#strangersFor(peer, count);
    return known.length < count ? [...known, ...this.#neighborsFor(peer, count - known.length)] : known;
  }

  /**
   * The contacts to send to a peer whose Join this node refuses, so that it can join through another member. Half come
   * from the passive view, which spreads Joins over the topic's members. The other half are this node's neighbours,
   * which are known to be alive.
   */
  hostsFor(peer: PeerId): OverlayContact[] {
    return [...this.#strangersFor(peer, MAX_CONTACTS / 2), ...this.#neighborsFor(peer, MAX_CONTACTS / 2)];
  }

  #strangersFor(peer: PeerId, count: number): OverlayContact[] {
    const strangers = this.passive.contacts.filter((contact) => contact.peer !== peer);
    return sample(strangers, count, this.#random);
  }

  #neighborsFor(peer: PeerId, count: number): OverlayContact[] {
    const neighbors = this.active.members.map(({ contact }) => contact).filter((contact) => contact.peer !== peer);
    return sample(neighbors, count, this.#random);
  }
}
