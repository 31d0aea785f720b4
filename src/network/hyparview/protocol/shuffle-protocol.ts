/**
 * HyParView's passive view management: nodes exchange contacts with a Shuffle, which is a random walk, and its
 * ShuffleReply. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS, type OverlayConfig } from '../config.ts';
import { pick, sample } from '../random-choice.ts';
import { PARTING_NONCE, type OverlayContact, type Shuffle, type ShuffleReply } from '../messages.ts';
import type { StepContext } from '../step-context.ts';
import type { NeighborLink } from '../views/active-view.ts';
import type { PartialViews } from '../views/partial-views.ts';
import { ShuffleRoutes } from './shuffle-routes.ts';

const MAX_NONCE = 2 ** 32 - 1;

export class ShuffleProtocol {
  readonly #config: OverlayConfig;
  readonly #random: Random;
  readonly #step: StepContext;
  readonly #views: PartialViews;
  readonly #routes: ShuffleRoutes;
  #nonce = PARTING_NONCE;
  /** This node's latest Shuffle, until its reply arrives. */
  #ours: { readonly nonce: number; readonly to: PeerId; readonly sent: readonly OverlayContact[] } | undefined;

  constructor(config: OverlayConfig, random: Random, step: StepContext, members: PartialViews) {
    this.#config = config;
    this.#random = random;
    this.#step = step;
    this.#views = members;
    this.#routes = new ShuffleRoutes(config.maxWalks, config.walkMemoryMs);
  }

  /**
   * Sends HyParView's exchange list to a random neighbour: this node (test/rules.md#h8), `shuffleActive` neighbours,
   * and `shufflePassive` members of the passive view.
   */
  start(): void {
    const { role, me, active } = this.#views;
    const { members } = active;
    const link = pick(members, this.#random);
    if (link === undefined) return;
    const others = members.filter((other) => other !== link).map(({ contact }) => contact);
    const sent = [
      ...sample(others, this.#config.shuffleActive, this.#random),
      ...sample(this.#views.passive.contacts, this.#config.shufflePassive, this.#random),
    ];
    const to = link.contact.peer;
    this.#nonce = this.#nonce === MAX_NONCE ? PARTING_NONCE + 1 : this.#nonce + 1;
    this.#ours = { nonce: this.#nonce, to, sent };
    // A node in the `leaf` role omits its own contact, because others must not try to dial it.
    const contacts = role === 'leaf' ? sent : [me, ...sent];
    this.#step.send(to, {
      type: 'Shuffle',
      generation: link.generation,
      origin: this.#views.self,
      nonce: this.#nonce,
      ttlHops: this.#views.shuffleHops,
      contacts,
    });
  }

  /**
   * Forwards a Shuffle, or answers it at the end of its walk. The TTL is capped (test/rules.md#h2). Unlike HyParView,
   * this checks the generation (test/rules.md#h13) and limits each neighbour's rate.
   */
  onShuffle(from: PeerId, shuffle: Shuffle): void {
    const link = this.#views.active.get(from);
    if (link === undefined || link.generation !== shuffle.generation) {
      // The sender believes in a neighbour link that this node does not have, so a Disconnect corrects its view.
      this.#views.denyLink(from, shuffle.generation);
      return this.#step.ignore(from, 'Shuffle', link === undefined ? 'not-a-neighbor' : 'stale-generation');
    }
    if (shuffle.origin === this.#views.self) return this.#step.ignore(from, 'Shuffle', 'own-shuffle');
    const ttlHops = Math.min(shuffle.ttlHops, this.#config.activeWalkHops) - 1;
    const next = ttlHops > 0 ? this.#views.active.nextHop(from, shuffle.origin, this.#step.nowMs) : undefined;
    if (next === undefined) return this.#answer(link, shuffle);
    if (!this.#mayForward(link)) return this.#step.ignore(from, 'Shuffle', 'too-many-shuffles');
    const { origin, nonce, contacts } = shuffle;
    this.#routes.remember(origin, nonce, from, next.contact.peer, this.#step.nowMs);
    return this.#step.send(next.contact.peer, {
      type: 'Shuffle',
      generation: next.generation,
      origin,
      nonce,
      ttlHops,
      contacts,
    });
  }

  /**
   * Handles a ShuffleReply, which unlike in HyParView returns along the walk (test/rules.md#h15).
   * @returns whether it answered this node's own Shuffle
   */
  onShuffleReply(from: PeerId, reply: ShuffleReply): boolean {
    const { origin, nonce, contacts } = reply;
    if (nonce === PARTING_NONCE) this.#onPartingContacts(from, contacts);
    else if (origin !== this.#views.self) this.#forwardReply(from, reply);
    else if (this.#ours === undefined || this.#ours.nonce !== nonce || this.#ours.to !== from)
      this.#step.ignore(from, 'ShuffleReply', 'unknown-reply');
    else {
      this.#views.integrate(contacts, this.#ours.sent);
      this.#ours = undefined;
      return true;
    }
    return false;
  }

  clear(): void {
    this.#routes.clear();
    this.#ours = undefined;
  }

  /** Answers one Shuffle per neighbour in half an interval. With more, a neighbour could fill the passive view. */
  #answer(link: NeighborLink, { origin, nonce, contacts }: Shuffle): void {
    const { peer } = link.contact;
    if (this.#step.nowMs - link.shuffledMs < this.#config.shuffleIntervalMs / 2)
      return this.#step.ignore(peer, 'Shuffle', 'too-many-shuffles');
    link.shuffledMs = this.#step.nowMs;
    // A leaf may have no contact to offer, and learns of members in no other way.
    const sent = this.#views.replyFor(origin, link.leaf ? MAX_CONTACTS : Math.min(contacts.length, MAX_CONTACTS));
    this.#step.send(peer, { type: 'ShuffleReply', origin, nonce, contacts: sent });
    this.#views.integrate(contacts, sent);
  }

  #forwardReply(from: PeerId, reply: ShuffleReply): void {
    const previous = this.#routes.take(reply.origin, reply.nonce, from, this.#step.nowMs);
    if (previous === undefined) return this.#step.ignore(from, 'ShuffleReply', 'unknown-reply');
    if (this.#views.isNeighbor(previous)) this.#step.send(previous, reply);
  }

  /** Contacts from a neighbour that is about to send a Disconnect (test/rules.md#h7). */
  #onPartingContacts(from: PeerId, contacts: readonly OverlayContact[]): void {
    const link = this.#views.active.get(from);
    if (link === undefined || link.sentParting) return this.#step.ignore(from, 'ShuffleReply', 'unknown-reply');
    link.sentParting = true;
    this.#views.integrate(contacts);
  }

  #mayForward(link: NeighborLink): boolean {
    if (this.#step.nowMs - link.walksSinceMs >= this.#config.shuffleIntervalMs / 2) {
      link.walksSinceMs = this.#step.nowMs;
      link.walks = 0;
    }
    link.walks += 1;
    return link.walks <= this.#config.maxWalksPerNeighbor;
  }
}
