/**
 * The base of both kinds of proxy passing: a node holds a rumor until it knows that the rumor was published, and
 * meanwhile behaves as if it had never seen it. Sans-I/O.
 */
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { GossipContext } from './gossip-context.ts';
import { HeldRumors, type HeldLimits, type HeldRoute, type HeldRumor, type Walk } from './held-rumors.ts';
import { ProxySelector } from './proxy-selector.ts';

/** A rumor that was held for proxy passing before a restart, as read from disk. */
export type RestoredRumor<Body> = Omit<HeldRumor<Body>, 'from' | 'tried' | 'isToPass'> & { readonly walk?: Walk };

/** A rumor to pass. `from` is this node's id for its own rumors. */
export type Passed<Body> = Pick<HeldRumor<Body>, 'id' | 'body' | 'bytes' | 'hops' | 'from' | 'delivered'> & {
  /** The proxy of the item's earlier version, or this node if it published that. */
  readonly preferred?: PeerId | undefined;
};

export abstract class RumorHolder<Body, Rumor extends HeldRumor<Body> = HeldRumor<Body>> {
  readonly proxies: ProxySelector<Body>;
  protected readonly context: GossipContext<Body>;
  protected readonly limits: HeldLimits;
  protected readonly held: HeldRumors<Rumor>;

  constructor(context: GossipContext<Body>, limits: HeldLimits) {
    this.context = context;
    this.limits = limits;
    this.held = new HeldRumors(limits);
    this.proxies = new ProxySelector(context);
  }

  /** Whether some rumor would get no further if this node went offline. The outbox counts the mailed ones. */
  abstract get hasUnsent(): boolean;

  abstract started(): void;

  /**
   * Holds a rumor. One that is already held came back in a loop.
   * @param isBeingDelivered the agent is about to receive the rumor, and {@link delivered} follows
   * @returns whether the rumor goes to a proxy first
   */
  abstract take(given: Passed<Body>, isBeingDelivered?: boolean): boolean;

  abstract publishedCopyReceived(id: RumorId, from: PeerId, hops: number): void;

  /** Handles a proxy's reply on a link. */
  abstract answered(id: RumorId, peer: PeerId, refused: boolean): void;

  /** @param tellers the peers that sent or offered the rumor meanwhile */
  abstract timerFired(timer: 'leave' | 'embargo', id: RumorId, tellers: readonly PeerId[]): void;

  protected abstract save(rumor: Rumor): void;

  get all(): readonly Pick<HeldRumor<Body>, 'id' | 'body'>[] {
    return this.held.all();
  }

  has(id: RumorId): boolean {
    return this.held.get(id) !== undefined;
  }

  get isHoldingAny(): boolean {
    return !this.held.isEmpty;
  }

  routeOf(id: RumorId): HeldRoute | undefined {
    const rumor = this.held.get(id);
    return (
      rumor && {
        hops: rumor.hops + 1,
        from: rumor.from === this.context.our ? undefined : rumor.from,
        proxy: rumor.successor,
      }
    );
  }

  /**
   * Whether the peer may pass one more rumor to this node. If not, it finds another proxy. Without a quota, a peer
   * could force the early publication of held rumors by filling the capacity.
   */
  admits(from: PeerId, bytes: number): boolean {
    return this.held.admits(from, bytes);
  }

  isDelivered(id: RumorId): boolean {
    return this.held.get(id)?.delivered === true;
  }

  /** Records on disk that the local agent has received a rumor which this node holds for proxy passing. */
  delivered(id: RumorId): void {
    const rumor = this.held.get(id);
    if (rumor !== undefined) this.save(rumor);
  }

  /** Stops holding a rumor, without publishing it. */
  drop(id: RumorId): void {
    this.held.delete(id);
    this.context.emit({ type: 'ForgetHeld', id });
    this.context.emit({ type: 'CancelTimer', timer: { of: 'embargo', id } });
  }

  protected release(rumor: HeldRumor<Body>): void {
    this.drop(rumor.id);
    this.publish(rumor);
  }

  protected publish({ id, hops, body, from, delivered }: Passed<Body>): void {
    const { config } = this.context;
    if (config.hops > 0)
      return this.context.emit({ type: 'Publish', id, hops, body, from, had: delivered, isHidden: true });
    this.context.emit({ type: 'Remember', id, hops: 0, delivered: true, relayed: false });
    if (!delivered) this.context.emit({ type: 'Deliver', id, from, body });
  }
}
