/**
 * HyParView's join mechanism: a newcomer sends a Join to one member, and ForwardJoin random walks find it more
 * neighbours. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_CONTACTS } from '../config.ts';
import type { OverlayConfig } from '../config.ts';
import type { ForwardJoin, Join, JoinReply } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import type { NeighborLink } from '../views/active-view.ts';
import type { PartialViews } from '../views/partial-views.ts';
import type { NeighborProtocol } from './neighbor-protocol.ts';
import type { NeighborSearch } from './neighbor-search.ts';

const JOIN_WINDOW_MS = 1_000;

export class JoinProtocol {
  readonly #config: OverlayConfig;
  readonly #step: StepContext;
  readonly #views: PartialViews;
  readonly #search: NeighborSearch;
  readonly #neighborProtocol: NeighborProtocol;
  /**
   * The times at which this node recently accepted a HyParView Join although its active view was full, and so had to
   * evict a neighbour. They enforce the rate limit on such evictions, the option `joinsPerSecond`.
   */
  #joinTimes: number[] = [];

  constructor(
    config: OverlayConfig,
    step: StepContext,
    views: PartialViews,
    search: NeighborSearch,
    neighborProtocol: NeighborProtocol,
  ) {
    this.#config = config;
    this.#step = step;
    this.#views = views;
    this.#search = search;
    this.#neighborProtocol = neighborProtocol;
  }

  /**
   * Handles a Join as in HyParView: the newcomer enters the active view, and one ForwardJoin random walk starts for
   * each other neighbour. We add three things to the paper's protocol. The newcomer gets a reply that lists other
   * members, and only a limited number of Joins per second may evict a neighbour from a full view (test/rules.md#h16).
   * A Join from a current neighbour, as after its restart, is accepted (test/rules.md#h12).
   */
  onJoin(from: PeerId, { generation, leaf, record }: Join): void {
    const { active } = this.#views;
    const contact = { peer: from, record };
    // If this node has itself asked the joining peer to become its neighbour, and has no answer yet, both requests
    // count as accepted (test/rules.md#h17). Each request carries a number, `generation`, that tells this neighbour
    // relationship from earlier ones between the same peers, and both sides take the larger. If this node's request is
    // a Join, it still waits for the reply, which lists other members of the topic.
    const crossing = this.#search.requests.get(from);
    const accepted = this.#views.mayAdmit(from, leaf) && (leaf || crossing !== undefined || this.#hasRoom(from));
    if (accepted) {
      if (crossing?.purpose !== 'join') this.#search.requests.take(from);
      this.#search.link(contact, leaf, Math.max(generation, crossing?.generation ?? 0));
    }
    this.#step.send(from, {
      type: 'JoinReply',
      generation,
      accepted,
      contacts: accepted ? this.#views.replyFor(from, MAX_CONTACTS) : this.#views.hostsFor(from),
    });
    // No ForwardJoin walks start for a leaf, which cannot be dialled. Nor do they in a small topic, where the JoinReply
    // names enough members for the newcomer to find neighbours itself.
    if (!accepted || leaf || this.#views.isSmall) return;
    // Announce the newcomer by random walks of ForwardJoin messages. As in the HyParView paper, there are as many walks
    // as this node has neighbours besides the newcomer. Unlike in the paper, each walk prefers neighbours that have
    // been linked for a long time, because an attacker who floods the overlay with Join requests holds most of the
    // recent links (test/rules.md#anchors).
    for (const { contact: neighbor } of active.members) {
      if (neighbor.peer === from) continue;
      const next = active.nextHop(from, from, this.#step.nowMs) as NeighborLink;
      this.#step.send(next.contact.peer, {
        type: 'ForwardJoin',
        joiner: contact,
        ttlHops: this.#config.activeWalkHops,
      });
    }
  }

  /**
   * Handles a JoinReply, by which a peer accepts or refuses this node's request to join the overlay, and lists other
   * members that this node can contact. This message is an addition to the protocol in the HyParView paper
   * (test/rules.md#h3, test/rules.md#h16).
   */
  onJoinReply(from: PeerId, { generation, accepted, contacts }: JoinReply): void {
    const request = this.#search.requests.get(from);
    if (request === undefined || request.generation !== generation)
      return this.#neighborProtocol.onLateReply(from, generation, accepted, 'JoinReply');
    this.#search.requests.take(from);
    const candidates = this.#views.integrate(contacts);
    if (!accepted) {
      this.#views.release(from);
      return this.#search.redirected(from, candidates);
    }
    // The peer has accepted this node's Join, so add it to the active view. It may be there already, if it asked to
    // become a neighbour while the Join was on its way.
    if (!this.#views.isNeighbor(from)) this.#search.link(request.contact, false, generation);
    return this.#search.joined();
  }

  /**
   * Handles a ForwardJoin, the HyParView message that announces a newcomer along a random walk. If the walk has exactly
   * `passiveWalkHops` hops left (the HyParView paper's Passive Random Walk Length), this node adds the newcomer to its
   * passive view. If the walk ends here, this node sends the newcomer a Neighbor request, whereas the paper adds it to
   * the active view without asking (test/rules.md#h3). A walk ends when it has no hops left or no other neighbour to go
   * to (test/rules.md#h1), and each node caps the remaining hops at its own maximum (test/rules.md#h2).
   */
  onForwardJoin(from: PeerId, { joiner, ttlHops }: ForwardJoin): void {
    const { active } = this.#views;
    const link = active.get(from);
    if (link === undefined || link.leaf) return this.#step.ignore(from, 'ForwardJoin', 'not-a-neighbor');
    if (joiner.peer === this.#views.self) return;
    const ttl = Math.min(ttlHops, this.#config.activeWalkHops);
    const next = ttl === 0 ? undefined : active.nextHop(from, joiner.peer, this.#step.nowMs);
    if (next === undefined) {
      if (this.#search.mayAsk(joiner)) this.#search.ask(joiner, 'welcome', 'high');
      else this.#views.integrate([joiner]);
      return;
    }
    if (ttl === this.#config.passiveWalkHops) this.#views.integrate([joiner]);
    this.#step.send(next.contact.peer, { type: 'ForwardJoin', joiner, ttlHops: ttl - 1 });
  }

  /**
   * Whether a newcomer gets a slot in the active view. If the view is full, only `joinsPerSecond` newcomers a second
   * may displace a neighbour. Without that limit, many joins through one contact would partition the topic
   * (test/rules.md#h16).
   */
  #hasRoom(peer: PeerId): boolean {
    if (!this.#views.active.isFull || this.#views.isNeighbor(peer)) return true;
    this.#joinTimes = this.#joinTimes.filter((atMs) => this.#step.nowMs - atMs < JOIN_WINDOW_MS);
    if (this.#joinTimes.length >= this.#config.joinsPerSecond) return false;
    this.#joinTimes.push(this.#step.nowMs);
    return true;
  }
}
