/**
 * Enforces the `hear` and `tell` policy on subscriptions in both directions. Rules: `test/rules.md#w9`, `#w15`, `#w16`,
 * `#w25` and `#refusals`. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { GossipConfig } from '../config.ts';
import type { GossipContext } from './gossip-context.ts';

/** The reason for refusing or ending a subscription that `tell` does not allow (Urbit's string). */
export const FORBIDDEN = 'gossip-forbidden';
/** The delay before subscribing again to a peer that ended this node's subscription, in ms (Urbit's value). */
const KICKED_RETRY_MS = 15_000;

export class HearTellEnforcement<Body> {
  readonly #context: GossipContext<Body>;
  /** The pals and overlay neighbours whose subscription to this node the `tell` policy refused or ended. */
  readonly #refused: Set<PeerId> = new Set();
  /** When this node last subscribed again without delay after a kick. It has only peers that `hear` allows. */
  readonly #askedAgainMs: Map<PeerId, number> = new Map();

  constructor(context: GossipContext<Body>) {
    this.#context = context;
  }

  /** Lists the pals and overlay neighbours whose subscription to this node the `tell` policy refused or ended. */
  refusedPals(): readonly PeerId[] {
    return [...this.#refused];
  }

  watchAsked(peer: PeerId): void {
    const { subscribers, outgoing: hearing } = this.#context;
    if (!this.#context.mayTell(peer)) {
      this.#noteRefused(peer);
      return this.#context.emit({ type: 'Refuse', reason: FORBIDDEN });
    }
    subscribers.set(peer, (subscribers.get(peer) ?? 0) + 1);
    // If the peer kicked this node because its agent stopped, its watch shows that the agent runs again.
    if (!hearing.retry(peer)) return;
    this.#context.emit({ type: 'CancelTimer', timer: { of: 'hear', peer } });
    this.#context.emit({ type: 'Watch', peer });
  }

  subscriberLeft(peer: PeerId): void {
    const { subscribers } = this.#context;
    const open = (subscribers.get(peer) ?? 0) - 1;
    if (open > 0) subscribers.set(peer, open);
    else subscribers.delete(peer);
  }

  /** Reports a refusal. The watch stays open, because the peer may still accept it. */
  watchRefused(peer: PeerId, reason: string): void {
    if (this.#context.outgoing.watches(peer)) this.#context.notice({ name: 'watch-refused', peer, reason });
  }

  kicked(peer: PeerId, reason: string): void {
    const { outgoing: hearing, nowMs } = this.#context;
    if (!hearing.kicked(peer)) return;
    this.#context.notice({ name: 'kicked', peer, reason });
    // Unlike Urbit, subscribe again at once: a refused watch stays open, so the peer can accept it as soon as its
    // policy allows. This is rate-limited, or a peer that accepts and kicks could cause a busy loop.
    const isFirst = Math.abs(nowMs - (this.#askedAgainMs.get(peer) ?? -Infinity)) >= KICKED_RETRY_MS;
    if (reason !== FORBIDDEN || !isFirst)
      return this.#context.emit({ type: 'SetTimer', timer: { of: 'hear', peer }, delayMs: KICKED_RETRY_MS });
    this.#askedAgainMs.set(peer, nowMs);
    this.retry(peer);
  }

  /** Subscribes again to a peer that ended this node's subscription, once the retry delay is over. */
  retry(peer: PeerId): void {
    if (this.#context.outgoing.retry(peer)) this.#context.emit({ type: 'Watch', peer });
  }

  /** Applies `hear` and `tell` to a peer that became or ceased to be a pal. */
  palChanged(peer: PeerId): void {
    this.review(peer);
    const { config, subscribers, peers } = this.#context;
    const mayBeRefused = config.tell !== 'anybody' || peers.isRemoved(peer);
    if (mayBeRefused && this.#context.mayTell(peer) && !subscribers.has(peer))
      this.#context.emit({ type: 'Reconsider', peer });
  }

  /** Starts or ends the subscriptions to and from one peer, so that they match `tell` and `hear`. */
  review(peer: PeerId): void {
    const { outgoing: hearing, subscribers } = this.#context;
    const change = hearing.review(peer, this.#context.mayHear(peer));
    if (change === 'watch') this.#context.emit({ type: 'Watch', peer });
    if (change === 'leave') this.#context.emit({ type: 'Leave', peer });
    if (change === 'rest') this.#context.emit({ type: 'CancelTimer', timer: { of: 'hear', peer } });
    if (change === 'leave' || change === 'rest') this.#askedAgainMs.delete(peer);
    const refused = this.#refused.delete(peer);
    if (this.#context.mayTell(peer)) return;
    const kicked = subscribers.delete(peer);
    if (refused || kicked) this.#noteRefused(peer);
    if (kicked) this.#context.emit({ type: 'Kick', peer, reason: FORBIDDEN });
  }

  /**
   * Applies a changed policy to all peers.
   * @param before the config that was in effect
   */
  reviewAll(before: GossipConfig): void {
    this.#reviewEverybody();
    if (this.#context.config.tell !== before.tell && before.tell !== 'anybody')
      this.#context.emit({ type: 'Reconsider' });
  }

  /** Applies `hear` and `tell` to all peers again, after the user blocked, unblocked or labelled a peer. */
  trustChanged(): void {
    this.#reviewEverybody();
    this.#context.emit({ type: 'Reconsider' });
  }

  #reviewEverybody(): void {
    const { peers: circle, outgoing: hearing, subscribers } = this.#context;
    for (const peer of new Set([...circle.everybody(), ...hearing.peers(), ...subscribers.keys()])) this.review(peer);
  }

  #noteRefused(peer: PeerId): void {
    if (this.#context.peers.mayHear('anybody', peer)) this.#refused.add(peer);
  }
}
