/**
 * The paper's joins: a newcomer sends a Join to one member, and ForwardJoins walk through the topic to find it more
 * neighbours. Pure.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_CONTACTS } from '../config.ts';
import type { OverlayConfig } from '../config.ts';
import type { ForwardJoin, Join, JoinReply } from '../messages.ts';
import type { Step } from '../step.ts';
import type { Link } from '../views/active-view.ts';
import type { Membership } from '../views/membership.ts';
import type { Linking } from './linking.ts';
import type { Seeking } from './seeking.ts';

const JOIN_WINDOW_MS = 1_000;

export class Joining {
  readonly #config: OverlayConfig;
  readonly #step: Step;
  readonly #members: Membership;
  readonly #seeking: Seeking;
  readonly #linking: Linking;
  /** Times of the latest Joins that displaced a neighbour. At most `joinsPerSecond`. */
  #joinTimes: number[] = [];

  constructor(config: OverlayConfig, step: Step, members: Membership, seeking: Seeking, linking: Linking) {
    this.#config = config;
    this.#step = step;
    this.#members = members;
    this.#seeking = seeking;
    this.#linking = linking;
  }

  /**
   * The paper's Join: the newcomer always gets a place, and a ForwardJoin leaves for each of our other neighbours. New
   * are the answer and the limit on joins (test/rules.md#h16), and that a neighbour may join again (test/rules.md#h12).
   */
  onJoin(from: PeerId, { generation, leaf, record }: Join): void {
    const { active } = this.#members;
    const contact = { peer: from, record };
    // Both asked, so both agree (test/rules.md#h17), and both take the larger generation. If we sent a Join, its
    // JoinReply still brings contacts.
    const crossing = this.#seeking.requests.get(from);
    const accepted = this.#members.mayAdmit(from, leaf) && (leaf || crossing !== undefined || this.#hasRoom(from));
    if (accepted) {
      if (crossing?.purpose !== 'join') this.#seeking.requests.take(from);
      this.#seeking.link(contact, leaf, Math.max(generation, crossing?.generation ?? 0));
    }
    this.#step.send(from, {
      type: 'JoinReply',
      generation,
      accepted,
      contacts: accepted ? this.#members.replyFor(from, MAX_CONTACTS) : this.#members.hostsFor(from),
    });
    // A leaf must not be dialled, and in a small topic our reply names enough members. So the newcomer asks for itself.
    if (!accepted || leaf || this.#members.isSmall) return;
    // As many walks as in the paper, but through old links (test/rules.md#anchors).
    for (const { contact: neighbor } of active.members) {
      if (neighbor.peer === from) continue;
      const next = active.nextHop(from, from, this.#step.nowMs) as Link;
      this.#step.send(next.contact.peer, {
        type: 'ForwardJoin',
        joiner: contact,
        ttlHops: this.#config.activeWalkHops,
      });
    }
  }

  /**
   * Not in the paper: the answer to our Join, with other members of the topic (test/rules.md#h3, test/rules.md#h16).
   */
  onJoinReply(from: PeerId, { generation, accepted, contacts }: JoinReply): void {
    const request = this.#seeking.requests.get(from);
    if (request === undefined || request.generation !== generation)
      return this.#linking.onLateReply(from, generation, accepted, 'JoinReply');
    this.#seeking.requests.take(from);
    const candidates = this.#members.integrate(contacts);
    if (!accepted) {
      this.#members.release(from);
      return this.#seeking.redirected(from, candidates);
    }
    // If its own request crossed our Join, we are neighbours already.
    if (!this.#members.isNeighbor(from)) this.#seeking.link(request.contact, false, generation);
    return this.#seeking.joined();
  }

  /**
   * The paper's ForwardJoin: a random walk. With PRWL hops left, the newcomer enters our passive view; where the walk
   * ends, it gets a neighbour. The paper adds that neighbour at once; we ask the newcomer first (test/rules.md#h3). For
   * the end of the walk see test/rules.md#h1 and test/rules.md#h2.
   */
  onForwardJoin(from: PeerId, { joiner, ttlHops }: ForwardJoin): void {
    const { active } = this.#members;
    const link = active.get(from);
    if (link === undefined || link.leaf) return this.#step.ignore(from, 'ForwardJoin', 'not-a-neighbor');
    if (joiner.peer === this.#members.self) return;
    const ttl = Math.min(ttlHops, this.#config.activeWalkHops);
    const next = ttl === 0 ? undefined : active.nextHop(from, joiner.peer, this.#step.nowMs);
    if (next === undefined) {
      if (this.#seeking.mayAsk(joiner)) this.#seeking.ask(joiner, 'welcome', 'high');
      else this.#members.integrate([joiner]);
      return;
    }
    if (ttl === this.#config.passiveWalkHops) this.#members.integrate([joiner]);
    this.#step.send(next.contact.peer, { type: 'ForwardJoin', joiner, ttlHops: ttl - 1 });
  }

  /**
   * Whether a newcomer gets a place. Without the limit, many joins through one contact would split the topic into
   * islands (test/rules.md#h16).
   */
  #hasRoom(peer: PeerId): boolean {
    if (!this.#members.active.isFull || this.#members.isNeighbor(peer)) return true;
    this.#joinTimes = this.#joinTimes.filter((atMs) => this.#step.nowMs - atMs < JOIN_WINDOW_MS);
    if (this.#joinTimes.length >= this.#config.joinsPerSecond) return false;
    this.#joinTimes.push(this.#step.nowMs);
    return true;
  }
}
