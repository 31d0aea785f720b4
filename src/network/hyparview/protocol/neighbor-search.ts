/**
 * Fills and repairs the active view: sends this node's Joins and Neighbor requests, and asks the next candidate while
 * slots are free. A request ends with an acceptance, a refusal, a failed dial, a closed link or a timeout, each of
 * which frees its slot (test/rules.md#h4). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS } from '../config.ts';
import type { OverlayConfig } from '../config.ts';
import { jittered, pick } from '../random-choice.ts';
import type { OverlayContact, Generation, OverlayTimer, Priority } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import type { PartialViews } from '../views/partial-views.ts';
import { PendingRequests } from './pending-requests.ts';
import type { PendingRequest } from './pending-requests.ts';

const U32 = 2 ** 32;
const REPAIR_JITTER_PERCENT = 50;
/**
 * The number of neighbours at which a node counts as well connected (our choice). A random graph in which every node
 * has three neighbours is almost certainly connected.
 */
export const ENOUGH_NEIGHBORS = 3;

export class NeighborSearch {
  readonly requests: PendingRequests;
  readonly #config: OverlayConfig;
  readonly #random: Random;
  readonly #step: StepContext;
  readonly #views: PartialViews;
  /**
   * Peers not to ask again for now, because they did not become neighbours when asked, or dropped this node. The set is
   * cleared at each shuffle, and at each timed retry to fill the active view.
   */
  readonly #avoided = new Set<PeerId>();
  /** Peers to send a Join to, one after another. At most 8. */
  #joinQueue: OverlayContact[] = [];
  #redirects = 0;
  #generation: Generation;
  #repairDelayMs: number;
  #repairSet = false;
  #requestsTimerSet = false;

  constructor(config: OverlayConfig, random: Random, step: StepContext, members: PartialViews) {
    this.#config = config;
    this.#random = random;
    this.#step = step;
    this.#views = members;
    this.requests = new PendingRequests(config.maxRequests);
    // Generation numbers, which identify neighbour links, start at random: a Disconnect from before a restart must not
    // match a link from after it.
    this.#generation = random.below(U32);
    this.#repairDelayMs = config.repairFirstMs;
  }

  mayAsk({ peer }: OverlayContact): boolean {
    return (
      peer !== this.#views.self &&
      !this.#views.isNeighbor(peer) &&
      !this.#views.isDismissed(peer) &&
      !this.requests.has(peer) &&
      !this.requests.isFull
    );
  }

  /**
   * Sends a Join or a Neighbor request. The caller must first check with {@link mayAsk} that the peer is eligible, and
   * that there is room for another pending request.
   */
  ask(contact: OverlayContact, purpose: PendingRequest['purpose'], priority: Priority): void {
    const { role, me } = this.#views;
    this.#generation = (this.#generation + 1) % U32;
    const generation = this.#generation;
    this.requests.add({ contact, generation, purpose, priority, sinceMs: this.#step.nowMs });
    const about = { generation, leaf: role === 'leaf', record: me.record };
    this.#step.perform({
      type: 'Connect',
      to: contact,
      message: purpose === 'join' ? { type: 'Join', ...about } : { type: 'Neighbor', priority, ...about },
    });
    this.#setRequestsTimer();
  }

  /**
   * Makes a peer a neighbour, and resets the back-off between attempts to fill the active view.
   * @returns the neighbour that it displaced, if any
   */
  link(
    contact: OverlayContact,
    leaf: boolean,
    generation: Generation,
    isProbed: boolean = false,
    offer: OverlayContact | null = null,
  ): OverlayContact | null {
    this.#repairDelayMs = this.#config.repairFirstMs;
    return this.#views.link(contact, leaf, generation, isProbed, offer);
  }

  /** Joins through one of these peers. */
  join(contacts: readonly OverlayContact[]): void {
    this.#joinQueue = contacts.slice(0, MAX_CONTACTS);
    this.#redirects = 0;
    this.#joinNext();
  }

  /** A peer refused our Join and named others. */
  redirected(from: PeerId, candidates: readonly OverlayContact[]): void {
    this.avoid(from);
    this.#redirects += 1;
    if (this.#redirects <= this.#config.maxRedirects)
      this.#joinQueue = [...candidates, ...this.#joinQueue].slice(0, MAX_CONTACTS);
    this.#joinNext();
  }

  /** A peer accepted our Join. */
  joined(): void {
    this.#joinQueue = [];
    // In HyParView, a Join is passed on in random walks (ForwardJoin), and the peers at which they end become further
    // neighbours of the joining node. That works only in a large topic, and never for a leaf. So a leaf, or a node in a
    // small topic, must send Neighbor requests itself to fill its active view.
    if (this.#views.role === 'leaf' || this.#views.isSmall) this.fill();
    else this.setRepair();
  }

  /**
   * Sends a Neighbor request to one peer of the passive view for each free slot of the active view.
   * @param few with fewer neighbours than this, one request has high priority
   */
  fill(few = 1): void {
    for (let open = this.#freeSlots(); open > 0; open -= 1) {
      const contact = this.#nextCandidate();
      if (contact === undefined) return this.setRepair();
      this.ask(contact, 'fill', this.#fillPriority(few));
    }
  }

  /**
   * Sends Neighbor requests to fill the free slots of the active view, first to `offer`: a peer that another peer has
   * just suggested. `offer` is skipped if it has refused this node lately. Otherwise two peers with full views could
   * send this node back and forth between them forever.
   */
  fillWith(offer: OverlayContact | null): void {
    if (offer !== null && this.#freeSlots() > 0 && !this.#avoided.has(offer.peer) && this.mayAsk(offer))
      this.ask(offer, 'fill', this.#fillPriority(1));
    this.fill();
  }

  /**
   * Handles a peer's refusal of this node's request to become its neighbour, normally by asking another peer at once.
   * But in a topic with few members nearly all active views are full, and most requests fail. There, a node with at
   * least three neighbours waits before it asks again, unless the refusal suggests a peer.
   * @param offer the peer that the refusal suggests asking instead, if any
   */
  refused(offer: OverlayContact | null): void {
    if (offer === null && this.#hasEnoughNeighbors) this.setRepair();
    else this.fillWith(offer);
  }

  /**
   * Excludes a peer from this node's Neighbor requests until the next shuffle, or the next timed retry to fill the
   * active view.
   */
  avoid(peer: PeerId): void {
    keepNewest(this.#avoided, this.#config.passiveViewSize + MAX_CONTACTS - 1);
    this.#avoided.add(peer);
  }

  clearAvoided(): void {
    this.#avoided.clear();
  }

  setRepair(): void {
    if (this.#repairSet) return;
    this.#repairSet = true;
    // A topic counts as small if this node's passive view is not full. In such a topic, three neighbours are enough to
    // keep this node connected. But those three might not forward any rumors, so the node goes on looking for more
    // neighbours, with the maximum back-off between attempts.
    const delayMs = this.#hasEnoughNeighbors ? this.#config.repairMaxMs : this.#repairDelayMs;
    this.#setTimer('repair', jittered(delayMs, REPAIR_JITTER_PERCENT, this.#random));
    this.#repairDelayMs = backoff(this.#repairDelayMs, 1, this.#config.repairMaxMs);
  }

  onRepairTimer(): void {
    this.#repairSet = false;
    this.clearAvoided();
    this.fill(this.#views.isSmall ? ENOUGH_NEIGHBORS : 1);
    if (this.#views.active.members.length === 0 && this.requests.size === 0) this.#step.emit({ type: 'Isolated' });
    if (!this.#views.active.isFull) this.setRepair();
  }

  /**
   * Whether the search for more neighbours can slow down, because this node has at least three and the topic is small,
   * meaning that its known members do not fill the passive view. In such a topic nearly all members have a full active
   * view, so they mostly decline requests to become a neighbour. A member that gets a free slot sends a request itself.
   */
  get #hasEnoughNeighbors(): boolean {
    const { isSmall, active } = this.#views;
    return isSmall && active.members.length >= ENOUGH_NEIGHBORS;
  }

  onRequestsTimer(): void {
    this.#requestsTimerSet = false;
    for (const request of this.requests.takeExpired(this.#step.nowMs - this.#config.requestTimeoutMs)) {
      this.#views.release(request.contact.peer);
      this.failed(request, true);
    }
    this.#setRequestsTimer();
  }

  /**
   * Handles a Join or Neighbor request that got no answer, by asking the next candidate peer.
   * @param mayLive true if the peer that did not answer may still be alive. It then stays in the passive view, but is
   *   not asked again for a while. If false, it is removed from the passive view
   */
  failed({ contact, purpose }: PendingRequest, mayLive: boolean): void {
    if (mayLive) this.avoid(contact.peer);
    else this.#views.passive.remove(contact.peer);
    if (purpose === 'join') this.#joinNext();
    else this.fill();
  }

  clear(): void {
    this.requests.clear();
    this.#avoided.clear();
    this.#joinQueue = [];
  }

  #joinNext(): void {
    while (this.#joinQueue.length > 0) {
      const contact = this.#joinQueue.shift() as OverlayContact;
      if (this.mayAsk(contact)) return this.ask(contact, 'join', 'high');
    }
    this.fill();
  }

  /** Free slots of the active view for which no request is pending. */
  #freeSlots(): number {
    return this.#config.activeViewSize - this.#views.active.members.length - this.requests.filling().length;
  }

  /**
   * The priority of a HyParView Neighbor request for a free slot of the active view. It is `high` if this node has
   * fewer than `few` neighbours, which generalises HyParView's rule of high priority when the view is empty. It is
   * `low` while another high-priority request is pending: one is enough, since the receiver must accept it even if its
   * own active view is full.
   */
  #fillPriority(few: number): Priority {
    return this.#views.active.members.length < few &&
      !this.requests.filling().some(({ priority }) => priority === 'high')
      ? 'high'
      : 'low';
  }

  #nextCandidate(): OverlayContact | undefined {
    if (this.requests.isFull) return undefined;
    // This is a shortened form of `mayAsk`, the check whether a peer may be sent a request, which took 17 % of the time
    // of a simulation of 100,000 nodes. It need not exclude this node and its neighbours, because the passive view
    // contains neither.
    const isOpen = ({ peer }: OverlayContact): boolean => !this.#avoided.has(peer) && !this.requests.has(peer);
    return pick(this.#views.passive.contacts.filter(isOpen), this.#random);
  }

  #setRequestsTimer(): void {
    const oldestMs = this.requests.oldestMs();
    if (oldestMs === undefined || this.#requestsTimerSet) return;
    this.#requestsTimerSet = true;
    this.#setTimer('requests', Math.max(1, oldestMs + this.#config.requestTimeoutMs - this.#step.nowMs));
  }

  #setTimer(timer: OverlayTimer, delayMs: number): void {
    this.#step.perform({ type: 'SetTimer', timer, delayMs });
  }
}
