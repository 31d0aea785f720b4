/**
 * The base of both kinds of proxy passing: a node holds a rumor until it knows that the rumor was published, and
 * meanwhile behaves as if it had never seen it. Sans-I/O.
 */
import type { AgentEvent } from '../../base/agent.ts';
import { assert } from '../../base/errors.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { strandedEvent, type StrandedCode } from '../../base/stranded-event.ts';
import { groupBy } from '../../base/util/group-by.ts';
import type { GossipContext } from './gossip-context.ts';
import { HeldRumors, type HeldLimits, type HeldRoute, type HeldRumor, type Walk } from './held-rumors.ts';
import { ProxySelector } from './proxy-selector.ts';

/** A rumor that was held for proxy passing before a restart, as read from disk. */
export type RestoredRumor<Body> = Omit<HeldRumor<Body>, 'from' | 'tried' | 'isToPass' | 'isUnanswered' | 'isUnsent'> & {
  readonly walk?: Walk;
  /** It was held in another network, or may have been. */
  readonly isForeign?: boolean;
};

/** A rumor to pass. `from` is this node's id for its own rumors. */
export type Passed<Body> = Pick<HeldRumor<Body>, 'id' | 'body' | 'bytes' | 'hops' | 'from' | 'delivered'> & {
  /** The proxy of the item's earlier version, or this node if it published that. */
  readonly preferred?: PeerId | undefined;
};

/** The app is warned when less than this share of the room is left (our choice). */
const SPARE_SHARE = 0.2;

export abstract class RumorHolder<Body, Rumor extends HeldRumor<Body> = HeldRumor<Body>> {
  readonly proxies: ProxySelector<Body>;
  protected readonly context: GossipContext<Body>;
  protected readonly limits: HeldLimits;
  protected readonly held: HeldRumors<Rumor>;
  #foreign: readonly RestoredRumor<Body>[];
  /** The names of the warnings so far. */
  readonly #said = new Set<string>();

  constructor(context: GossipContext<Body>, limits: HeldLimits, restored: readonly RestoredRumor<Body>[]) {
    this.#foreign = restored.filter(({ isForeign }) => isForeign === true);
    this.context = context;
    this.limits = limits;
    this.held = new HeldRumors(limits);
    this.proxies = new ProxySelector(context);
  }

  /** Whether some rumor would get no further if this node went offline. The outbox counts the mailed ones. */
  abstract get hasUnsent(): boolean;

  abstract started(): void;

  /**
   * The possible proxies may have changed.
   * @param subscriber the peer whose new subscription is the change
   */
  abstract peersChanged(subscriber?: PeerId): void;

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

  get unhandedCount(): number {
    return this.held.all().filter((rumor) => this.isOwn(rumor) && (rumor.successor === undefined || rumor.isUnanswered))
      .length;
  }

  get unsentCount(): number {
    return this.held.all().filter((rumor) => this.isOwn(rumor) && rumor.isUnsent).length;
  }

  get awaitsProxy(): boolean {
    return this.held.all().some(({ isUnanswered }) => isUnanswered);
  }

  /** Whether so many further own rumors, of so many bytes together, can be held. Those of others make room. */
  hasRoomFor(count: number, bytes: number): boolean {
    const own = this.held.all().filter((rumor) => this.isOwn(rumor));
    const { maxHeld, maxHeldBytes } = this.limits;
    return own.length + count <= maxHeld && own.reduce((sum, rumor) => sum + rumor.bytes, bytes) <= maxHeldBytes;
  }

  /** Gives up the rumors of another network, whose readers are not those of this one. */
  dropForeign(): void {
    for (const { id, successor, delivered } of this.#foreign) {
      // A proxy that has taken a rumor goes on with it, so the agent must not get it anew in that network.
      if (successor !== undefined && delivered)
        this.context.emit({ type: 'Remember', id, hops: 0, delivered, relayed: false });
      this.drop(id);
    }
    const codeOf = ({ successor }: RestoredRumor<Body>): StrandedCode =>
      successor === undefined ? 'other-network' : 'unacknowledged';
    for (const [code, { length }] of groupBy(this.#foreign, codeOf)) this.context.notice(strandedEvent(code, length));
    this.#foreign = [];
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
    return this.held.admits(from, bytes, this.context.our);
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

  protected isOwn({ from }: Pick<HeldRumor<Body>, 'from'>): boolean {
    return from === this.context.our;
  }

  /** An own rumor is never published for want of room: the caller asks {@link hasRoomFor} first. */
  protected makeRoom(bytes: number): void {
    while (!this.held.fits(bytes)) {
      const next = this.held.all().find((rumor) => !this.isOwn(rumor));
      if (next === undefined) return;
      this.release(next);
    }
  }

  /** Makes room for a new rumor. @returns `false` if it is a peer's, and is published since own ones leave none */
  protected willHold(given: Passed<Body>): boolean {
    this.makeRoom(given.bytes);
    if (this.isOwn(given) || this.held.fits(given.bytes)) return true;
    this.publish(given);
    return false;
  }

  protected sayNoProxy(): void {
    const reason = 'no friend can be a proxy, so a message waits on this device until one can';
    this.#sayOnce({ name: 'no-proxy', reason });
  }

  protected warnIfNearlyFull(): void {
    const { maxHeld, maxHeldBytes } = this.limits;
    const reason = 'the messages that wait for proxies take most of limits.maxHeld or limits.maxHeldBytes';
    if (!this.hasRoomFor(maxHeld * SPARE_SHARE, maxHeldBytes * SPARE_SHARE))
      this.#sayOnce({ name: 'many-held', reason });
  }

  #sayOnce(event: AgentEvent): void {
    if (!this.#said.has(event.name)) this.context.notice(event);
    this.#said.add(event.name);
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
