/**
 * Our subscriptions to peers and theirs to us, which follow the policy. Pure. Rules: `test/rules.md#w9`, `#w15`,
 * `#w16`, `#w25` and `#refusals`.
 */
import type { PeerId } from '../../base/ids.ts';
import type { GossipConfig } from '../config.ts';
import type { Context } from './context.ts';

/** Why we refuse or end a subscription (Urbit's word). */
export const FORBIDDEN = 'gossip-forbidden';
/** How long to wait after a kick, in ms (Urbit). */
const KICKED_RETRY_MS = 15_000;

export class Audience<Body> {
  readonly #context: Context<Body>;
  /** Peers on the lists of the circle that asked to hear us and may not, or no longer. */
  readonly #refused: Set<PeerId> = new Set();
  /** When we last watched a peer again without waiting. Only of peers that we want to hear. */
  readonly #askedAgainMs: Map<PeerId, number> = new Map();

  constructor(context: Context<Body>) {
    this.#context = context;
  }

  /** Pals and neighbours that asked to hear us and may not. */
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
    // A peer that kicked us because its agent stopped runs it again when it asks.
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

  /** Our subscription stands: the peer may still accept it. */
  watchRefused(peer: PeerId, reason: string): void {
    if (this.#context.outgoing.watches(peer)) this.#context.notice({ name: 'watch-refused', peer, reason });
  }

  kicked(peer: PeerId, reason: string): void {
    const { outgoing: hearing, nowMs } = this.#context;
    if (!hearing.kicked(peer)) return;
    this.#context.notice({ name: 'kicked', peer, reason });
    // Unlike Urbit, we ask again at once: the refused watch stands, so the peer can let us in the moment that its
    // policy does. Only once in a while, or a peer that accepts and kicks would keep us busy.
    const isFirst = Math.abs(nowMs - (this.#askedAgainMs.get(peer) ?? -Infinity)) >= KICKED_RETRY_MS;
    if (reason !== FORBIDDEN || !isFirst)
      return this.#context.emit({ type: 'SetTimer', timer: { of: 'hear', peer }, delayMs: KICKED_RETRY_MS });
    this.#askedAgainMs.set(peer, nowMs);
    this.retry(peer);
  }

  /** The wait after a kick is over. */
  retry(peer: PeerId): void {
    if (this.#context.outgoing.retry(peer)) this.#context.emit({ type: 'Watch', peer });
  }

  /** A pal came or went. */
  palChanged(peer: PeerId): void {
    this.review(peer);
    const { config, subscribers } = this.#context;
    if (config.tell !== 'anybody' && this.#context.mayTell(peer) && !subscribers.has(peer))
      this.#context.emit({ type: 'Reconsider', peer });
  }

  /** Makes what we hold with a peer fit the policy: our subscription to it, and its subscription to us. */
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

  /** The policy changed. @param before the config that was in effect */
  reviewAll(before: GossipConfig): void {
    this.#reviewEverybody();
    if (this.#context.config.tell !== before.tell && before.tell !== 'anybody')
      this.#context.emit({ type: 'Reconsider' });
  }

  /** A block or a label changed. */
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
