/**
 * Fills and repairs the active view: sends this node's Joins and Neighbor requests, and asks the next candidate while
 * slots are free. A request ends with an acceptance, a refusal, a failed dial, a closed link or a timeout, each of
 * which frees its slot (test/rules.md#h4). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS, type OverlayConfig } from '../config.ts';
import { jittered, pick } from '../random-choice.ts';
import type { OverlayContact, Generation, OverlayRole, OverlayTimer, Priority } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import type { PartialViews } from '../views/partial-views.ts';
import { PendingRequests, type PendingRequest } from './pending-requests.ts';

const U32 = 2 ** 32;
const REPAIR_JITTER_PERCENT = 50;
/** Neighbours that suffice for connectivity (our choice: with three each, a random overlay is connected). */
export const ENOUGH_NEIGHBORS = 3;

export class NeighborSearch {
  readonly requests: PendingRequests;
  readonly #config: OverlayConfig;
  readonly #random: Random;
  readonly #step: StepContext;
  readonly #views: PartialViews;
  /** Peers that refused or dropped this node since the last `repair` or `shuffle` timer. */
  readonly #avoided = new Set<PeerId>();
  /** Peers to send a Join to, one after another. At most 8. */
  #joinQueue: OverlayContact[] = [];
  /** The member that has last evicted this node, until this node has enough neighbours again. */
  #evictor: OverlayContact | undefined;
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
    // Generations start at random: a Disconnect from before a restart must not match a link from after it.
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

  /** Sends a Join or a Neighbor request. The caller has checked {@link mayAsk}. */
  ask(
    contact: OverlayContact,
    purpose: PendingRequest['purpose'],
    priority: Priority,
    role: OverlayRole = this.#views.role,
  ): void {
    this.#generation = (this.#generation + 1) % U32;
    const generation = this.#generation;
    this.requests.add({ contact, generation, purpose, priority, sinceMs: this.#step.nowMs });
    const about = { generation, leaf: role === 'leaf', record: this.#views.me.record };
    this.#step.perform({
      type: 'Connect',
      to: contact,
      message: purpose === 'join' ? { type: 'Join', ...about } : { type: 'Neighbor', priority, ...about },
    });
    this.#setRequestsTimer();
  }

  /** Adds a neighbour as {@link PartialViews.link} does, and resets the repair back-off. */
  link(
    contact: OverlayContact,
    leaf: boolean,
    generation: Generation,
    isProbed: boolean = false,
    offer: OverlayContact | null = null,
  ): OverlayContact | null {
    this.#repairDelayMs = this.#config.repairFirstMs;
    const displaced = this.#views.link(contact, leaf, generation, isProbed, offer);
    if (!this.#isShort) this.#evictor = undefined;
    return displaced;
  }

  /**
   * Turns to members that a rendezvous has named. Even a node with enough neighbours asks one of them, since they may
   * be the other half of a partition.
   */
  introduced(contacts: readonly OverlayContact[]): void {
    const strangers = this.#views.integrate(contacts).filter((contact) => this.mayAsk(contact));
    const [first] = strangers;
    if (first === undefined) return;
    if (this.#views.active.members.length === 0) return this.join(strangers);
    this.ask(first, 'probe', 'probe');
    if (this.#isShort) this.fill();
  }

  evictedBy(contact: OverlayContact): void {
    this.#evictor = contact;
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

  /** A peer accepted our Join. A leaf is no way into the overlay, so the Join then goes on. */
  joined(isAtLeaf: boolean): void {
    if (isAtLeaf) return this.#joinNext();
    this.#joinQueue = [];
    // ForwardJoins find neighbours only in a large topic, and never for a leaf.
    if (this.#views.role === 'leaf' || this.#views.isSmall) this.fill();
    else this.setRepair();
  }

  /**
   * Asks one candidate for each free slot. @param few with fewer neighbours than this, one request has high priority
   */
  fill(few = 1): void {
    for (let open = this.#freeSlots(); open > 0; open -= 1) {
      const contact = this.#nextCandidate();
      if (contact === undefined) return this.setRepair();
      this.ask(contact, 'fill', this.#fillPriority(few));
    }
  }

  /**
   * Like {@link fill}, but asks the offered peer first, unless it has refused lately: two full nodes could name each
   * other forever.
   */
  fillWith(offer: OverlayContact | null): void {
    if (offer !== null && this.#freeSlots() > 0 && !this.#avoided.has(offer.peer) && this.mayAsk(offer))
      this.ask(offer, 'fill', this.#fillPriority(1));
    this.fill();
  }

  /**
   * A peer refused a Neighbor request. In a small topic nearly all active views are full, so a node with enough
   * neighbours waits before it asks the next peer.
   */
  refused(offer: OverlayContact | null): void {
    if (offer === null && this.#hasEnoughNeighbors) this.setRepair();
    else this.fillWith(offer);
  }

  /** Does not ask this peer until the next `repair` or `shuffle` timer. */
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
    // Three neighbours are enough, unless they forward nothing. So the search continues, but slowly.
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

  /** Whether the search can slow down. In a small topic nearly all views are full, and a peer with a free slot asks. */
  get #hasEnoughNeighbors(): boolean {
    return this.#views.isSmall && !this.#isShort;
  }

  get #isShort(): boolean {
    return this.#views.active.members.length < ENOUGH_NEIGHBORS;
  }

  onRequestsTimer(): void {
    this.#requestsTimerSet = false;
    for (const request of this.requests.takeExpired(this.#step.nowMs - this.#config.requestTimeoutMs)) {
      this.#views.release(request.contact.peer);
      this.failed(request, true);
    }
    this.#setRequestsTimer();
  }

  /** A request got no answer, so the next peer is asked. `mayLive`: the silent peer stays in the passive view. */
  failed({ contact, purpose }: PendingRequest, mayLive: boolean): void {
    if (mayLive) this.avoid(contact.peer);
    else this.#unreachable(contact.peer);
    if (purpose === 'join') this.#joinNext();
    else this.fill();
  }

  /**
   * An eviction assumes that the evicted node can dial other members. If it cannot, as among firewalls, it returns as a
   * leaf. As a member it would evict the next one, for ever (test/rules.md#leaves).
   */
  #unreachable(peer: PeerId): void {
    const evictor = this.#evictor;
    this.#views.passive.remove(peer);
    this.#evictor = undefined;
    if (evictor !== undefined && evictor.peer !== peer && this.#isShort && this.mayAsk(evictor))
      this.ask(evictor, 'return', 'high', 'leaf');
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
   * The priority of a request that fills a slot: `high` with fewer than `few` neighbours, as HyParView has it for an
   * empty view. One such request at a time is enough, since live members do not refuse it.
   */
  #fillPriority(few: number): Priority {
    return this.#views.active.members.length < few &&
      !this.requests.filling().some(({ priority }) => priority === 'high')
      ? 'high'
      : 'low';
  }

  #nextCandidate(): OverlayContact | undefined {
    if (this.requests.isFull) return undefined;
    // A full `mayAsk` took 17 % of a simulation of 100,000 nodes, and the passive view has no self or neighbours.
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
