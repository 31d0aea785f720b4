/** The paper's active view management: links between members begin with a Neighbor and end with a Disconnect. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import type { OverlayConfig } from '../config.ts';
import type { Contact, Disconnect, Generation, Neighbor, NeighborReply, OverlayMessage } from '../messages.ts';
import type { Step } from '../step.ts';
import type { Membership } from '../views/membership.ts';
import type { Request } from './requests.ts';
import type { Seeking } from './seeking.ts';

export class Linking {
  readonly #config: OverlayConfig;
  readonly #step: Step;
  readonly #members: Membership;
  readonly #seeking: Seeking;
  /** The peer we refused last, to be introduced to the next one. */
  #lastRefused: { readonly contact: Contact; readonly atMs: number } | undefined;

  constructor(config: OverlayConfig, step: Step, members: Membership, seeking: Seeking) {
    this.#config = config;
    this.#step = step;
    this.#members = members;
    this.#seeking = seeking;
  }

  /**
   * The paper's Neighbor: with `high` priority the peer always gets a place, with `low` only a free one. New are the
   * `probe` priority (test/rules.md#address-book), requests that cross (test/rules.md#h17) and offers
   * (test/rules.md#offers).
   */
  onNeighbor(from: PeerId, { generation, priority, leaf, record }: Neighbor): void {
    const { active } = this.#members;
    const contact = { peer: from, record };
    const crossing = this.#seeking.requests.get(from);
    if (crossing !== undefined) {
      // Both asked, so both agree without a reply, and both take the larger generation. If we sent a Join, its
      // JoinReply still brings contacts.
      if (crossing.purpose !== 'join') this.#seeking.requests.take(from);
      return this.#onGranted(crossing, Math.max(crossing.generation, generation), null);
    }
    const known = this.#members.isNeighbor(from);
    const accepted = this.#members.mayAdmit(from, leaf) && (leaf || known || priority !== 'low' || !active.isFull);
    if (!accepted)
      return this.#step.send(from, {
        type: 'NeighborReply',
        generation,
        accepted,
        offer: leaf || this.#members.isDismissed(from) ? null : this.#pairUp(contact),
      });
    const displaced = this.#seeking.link(contact, leaf, generation, priority === 'probe');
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
    const request = this.#seeking.requests.get(from);
    if (request === undefined || request.generation !== generation)
      return this.onLateReply(from, generation, accepted, 'NeighborReply');
    this.#seeking.requests.take(from);
    if (accepted) return this.#onGranted(request, generation, offer);
    this.#members.release(from);
    // As in the paper, it stays in the passive view: it may have room later.
    this.#seeking.avoid(from);
    this.#seeking.refused(offer);
  }

  /**
   * An answer to a request that we gave up, or never made (test/rules.md#h13).
   * After a yes, we take over the generation of a neighbour, and tell any other peer that there is no link.
   */
  onLateReply(from: PeerId, generation: Generation, accepted: boolean, type: OverlayMessage['type']): void {
    const link = this.#members.active.get(from);
    if (accepted && link !== undefined) {
      link.generation = generation;
      return;
    }
    this.#step.ignore(from, type, 'unknown-reply');
    if (!accepted) return;
    this.#members.disown(from, generation);
    this.#members.release(from);
  }

  /**
   * The paper's Disconnect: the neighbour moves to the passive view, unless it left the topic (test/rules.md#h6), and
   * we ask another peer (test/rules.md#h5). New is the generation (test/rules.md#h13).
   */
  onDisconnect(from: PeerId, { generation, alive, offer }: Disconnect): void {
    const link = this.#members.active.get(from);
    if (link === undefined) return this.#step.ignore(from, 'Disconnect', 'not-a-neighbor');
    if (link.generation !== generation) return this.#step.ignore(from, 'Disconnect', 'stale-generation');
    this.#members.down(link, alive ? 'evicted' : 'left');
    this.#step.perform({ type: 'Close', peer: from });
    if (alive) this.#members.keep(link);
    this.#seeking.avoid(from);
    this.#seeking.fillWith(offer);
  }

  /** A peer agreed to our request. */
  #onGranted({ contact, purpose, priority }: Request, generation: Generation, offer: Contact | null): void {
    if (priority === 'low' && this.#members.active.isFull && !this.#members.isNeighbor(contact.peer)) {
      // The place was filled meanwhile. Displacing a neighbour would only move the gap to that one.
      this.#members.disown(contact.peer, generation);
      this.#members.release(contact.peer);
      this.#members.integrate([contact]);
      return;
    }
    this.#seeking.link(contact, false, generation, purpose === 'probe', offer);
  }

  /** Returns the peer that we refused before this one, if any (test/rules.md#offers). */
  #pairUp(contact: Contact): Contact | null {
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
