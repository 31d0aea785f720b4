/**
 * The base of both kinds of proxy passing: a node holds a rumor until it knows that the rumor was published, and
 * meanwhile behaves as if it had never seen it. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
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
   * @returns whether the rumor goes to a proxy first
   */
  abstract take(given: Passed<Body>): boolean;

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

  /** Call it as the delivery ends. Any earlier, a timer could save the mark, and a close then lose the rumor. */
  delivered(id: RumorId): void {
    const rumor = this.held.get(id);
    if (rumor === undefined) return;
    rumor.delivered = true;
    this.save(rumor);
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
    assert(this.context.config.hops > 0, 'held rumors rest while `hops` is 0');
    this.context.emit({ type: 'Publish', id, hops, body, from, had: delivered, isHidden: true });
  }
}
