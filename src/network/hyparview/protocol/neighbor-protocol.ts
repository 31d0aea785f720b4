/** The paper's active view management: links between members begin with a Neighbor and end with a Disconnect. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import type { OverlayConfig } from '../config.ts';
import type { OverlayContact, Disconnect, Generation, Neighbor, NeighborReply, OverlayMessage } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import type { PartialViews } from '../views/partial-views.ts';
import type { PendingRequest } from './pending-requests.ts';
import type { NeighborSearch } from './neighbor-search.ts';

export class NeighborProtocol {
  readonly #config: OverlayConfig;
  readonly #step: StepContext;
  readonly #views: PartialViews;
  readonly #search: NeighborSearch;
  /** The peer we refused last, to be introduced to the next one. */
  #lastRefused: { readonly contact: OverlayContact; readonly atMs: number } | undefined;

  constructor(config: OverlayConfig, step: StepContext, views: PartialViews, search: NeighborSearch) {
    this.#config = config;
    this.#step = step;
    this.#views = views;
    this.#search = search;
  }

  /**
   * The paper's Neighbor: with `high` priority the peer always gets a place, with `low` only a free one. New are the
   * `probe` priority (test/rules.md#address-book), requests that cross (test/rules.md#h17) and offers
   * (test/rules.md#offers).
   */
  onNeighbor(from: PeerId, { generation, priority, leaf, record }: Neighbor): void {
    const { active } = this.#views;
    const contact = { peer: from, record };
    const crossing = this.#search.requests.get(from);
    if (crossing !== undefined) {
      // Both asked, so both agree without a reply, and both take the larger generation. If we sent a Join, its
      // JoinReply still brings contacts.
      if (crossing.purpose !== 'join') this.#search.requests.take(from);
      return this.#onGranted(crossing, Math.max(crossing.generation, generation), null);
    }
    const known = this.#views.isNeighbor(from);
    const accepted = this.#views.mayAdmit(from, leaf) && (leaf || known || priority !== 'low' || !active.isFull);
    if (!accepted)
      return this.#step.send(from, {
        type: 'NeighborReply',
        generation,
        accepted,
        offer: leaf || this.#views.isDismissed(from) ? null : this.#pairUp(contact),
      });
    const displaced = this.#search.link(contact, leaf, generation, priority === 'probe');
    // Only a probe displaces a neighbour at both ends.
    return this.#step.send(from, {
      type: 'NeighborReply',
      generation,
      accepted,
      offer: priority === 'probe' ? displaced : null,
    });
  }

  /** The paper's answer to a Neighbor. After a refusal we ask the next candidate (test/rules.md#h4). */
  onNeighborReply(from: PeerId, { generation, accepted, offer }: NeighborReply): void {
    const request = this.#search.requests.get(from);
    if (request === undefined || request.generation !== generation)
      return this.onLateReply(from, generation, accepted, 'NeighborReply');
    this.#search.requests.take(from);
    if (accepted) return this.#onGranted(request, generation, offer);
    this.#views.release(from);
    // As in the paper, it stays in the passive view: it may have room later.
    this.#search.avoid(from);
    this.#search.refused(offer);
  }

  /**
   * An answer to a request that we gave up, or never made (test/rules.md#h13).
   * After a yes, we take over the generation of a neighbour, and tell any other peer that there is no link.
   */
  onLateReply(from: PeerId, generation: Generation, accepted: boolean, type: OverlayMessage['type']): void {
    const link = this.#views.active.get(from);
    if (accepted && link !== undefined) {
      link.generation = generation;
      return;
    }
    this.#step.ignore(from, type, 'unknown-reply');
    if (!accepted) return;
    this.#views.denyLink(from, generation);
    this.#views.release(from);
  }

  /**
   * The paper's Disconnect: the neighbour moves to the passive view, unless it left the topic (test/rules.md#h6), and
   * we ask another peer (test/rules.md#h5). New is the generation (test/rules.md#h13).
   */
  onDisconnect(from: PeerId, { generation, alive, offer }: Disconnect): void {
    const link = this.#views.active.get(from);
    if (link === undefined) return this.#step.ignore(from, 'Disconnect', 'not-a-neighbor');
    if (link.generation !== generation) return this.#step.ignore(from, 'Disconnect', 'stale-generation');
    this.#views.down(link, alive ? 'evicted' : 'left');
    this.#step.perform({ type: 'Close', peer: from });
    if (alive) this.#views.demote(link);
    this.#search.avoid(from);
    this.#search.fillWith(offer);
  }

  /** A peer agreed to our request. */
  #onGranted(
    { contact, purpose, priority }: PendingRequest,
    generation: Generation,
    offer: OverlayContact | null,
  ): void {
    if (priority === 'low' && this.#views.active.isFull && !this.#views.isNeighbor(contact.peer)) {
      // The place was filled meanwhile. Displacing a neighbour would only move the gap to that one.
      this.#views.denyLink(contact.peer, generation);
      this.#views.release(contact.peer);
      this.#views.integrate([contact]);
      return;
    }
    this.#search.link(contact, false, generation, purpose === 'probe', offer);
  }

  /** Returns the peer that we refused before this one, if any (test/rules.md#offers). */
  #pairUp(contact: OverlayContact): OverlayContact | null {
    const before = this.#lastRefused;
    if (
      before === undefined ||
      before.contact.peer === contact.peer ||
      this.#step.nowMs - before.atMs >= this.#config.repairMaxMs
    ) {
      this.#lastRefused = { contact, atMs: this.#step.nowMs };
      return null;
    }
    this.#lastRefused = undefined;
    return before.contact;
  }
}
