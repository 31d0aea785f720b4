/**
 * Keeps the pokes, watches and facts of blocked peers from an app of the user. `withGossip` itself answers a watch of
 * rumors, and decides on each rumor. Built-in agents still serve such peers, since a group knows no blocks.
 */
import type { AgentEvent } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { missedEvent } from '../../../base/loss-events.ts';
import { RUMORS_PATH } from '../../../marks/reserved-paths.ts';
import type { AgentInput } from '../agent/event.ts';
import type { Subscriptions } from './incoming-subscriptions.ts';

const FORBIDDEN = 'forbidden';

export interface BlockedPeersPort {
  readonly our: PeerId;
  readonly subscriptions: Subscriptions;
  /** Whether the agent is an app of the user, who has blocked the peer. */
  isBlocked(peer: PeerId): boolean;
  /** See `Traits.endingPokes`. */
  isEnding(mark: string): boolean;
  /** Evaluates the peer's refused watches again. */
  reconsider(peer: PeerId): void;
  report(event: AgentEvent): void;
}

export class BlockedPeers {
  readonly #port: BlockedPeersPort;
  /** The peers whose watches were refused. The list of blocks bounds them. */
  readonly #refused = new Set<PeerId>();

  constructor(port: BlockedPeersPort) {
    this.#port = port;
  }

  /**
   * Ask as an event arrives, and again at its turn. Only a fact from before the block counts as `missed`.
   * @returns whether the event is refused or dropped
   */
  turnsAway(event: AgentInput, hasWaited: boolean): boolean {
    const { src } = event;
    if (src === this.#port.our || !isFromPeer(event) || !this.#port.isBlocked(src)) return false;
    if (event.handler === 'onPoke' && this.#port.isEnding(event.command.mark)) return false;
    if (event.handler === 'onWatch') this.#refused.add(src);
    if (event.handler === 'onAgent' && hasWaited) this.#port.report(missedEvent('blocked', { peer: src, count: 1 }));
    event.answer?.(FORBIDDEN);
    return true;
  }

  /** Ends the subscriptions of blocked peers, and serves the refused watches of unblocked ones. */
  trustChanged(): void {
    const port = this.#port;
    for (const subscriber of port.subscriptions.remote)
      if (subscriber.path !== RUMORS_PATH && port.isBlocked(subscriber.peer)) subscriber.refuseLate(FORBIDDEN);
    for (const peer of [...this.#refused])
      if (!port.isBlocked(peer) && this.#refused.delete(peer)) port.reconsider(peer);
  }
}

/** An agent's own task can name a peer too, and so can a rumor that the agent delivers to itself. */
function isFromPeer(event: AgentInput): boolean {
  if (event.handler === 'onPoke') return event.isDelivery === undefined;
  if (event.handler === 'onWatch') return event.path !== RUMORS_PATH;
  return event.handler === 'onAgent' && event.sign.type === 'fact' && event.watch?.left === false;
}
