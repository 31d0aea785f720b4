/** Follows each subscription of an object among friends, until the object shows all that the sender had for it. */
import type { PeerId } from '../../base/ids.ts';
import type { ObjectProgress } from '../../base/object-exchange.ts';
import type { Peer } from '../../runtime/exchange/peer.ts';
import type { ExchangeProgress } from '../../runtime/host/rumors/exchange-progress.ts';

/** A sender with a backlog fills its window in each round trip. Fewer records are live traffic (our choice). */
const BACKLOG_RECORDS = 32;

export interface CatchUpPort {
  /** A flush barrier: a round trip behind all that both nodes have queued. */
  barrier(peer: PeerId, done: (error?: Error) => void): void;
  /** Waits until the object's queued events are committed, and `changed$` has emitted for them. */
  settle(done: () => void): void;
  review(): void;
}

interface Subscription {
  readonly sender: Peer;
  readonly heardBefore: number;
  stage: 'receiving' | 'waiting' | 'received' | 'applied';
}

export class CatchUpTracker {
  readonly #object: ObjectProgress<unknown>;
  readonly #exchange: ExchangeProgress;
  readonly #port: CatchUpPort;
  readonly #subscriptions = new Map<object, Subscription>();
  #hasCaughtUp = false;
  #isSettling = false;

  constructor(object: ObjectProgress<unknown>, exchange: ExchangeProgress, port: CatchUpPort) {
    [this.#object, this.#exchange, this.#port] = [object, exchange, port];
  }

  get isCaughtUp(): boolean {
    if (this.#object.isLacking || this.#exchange.isStuck) return false;
    const { needsMeeting, heldUp } = this.#exchange.outbox?.flags ?? {};
    if (needsMeeting === true || heldUp !== undefined) return false;
    const areApplied = [...this.#subscriptions.values()].every(({ stage }) => stage === 'applied');
    return areApplied && (this.#hasCaughtUp || this.#object.hearsNobody);
  }

  review(): void {
    const { senders } = this.#exchange;
    if (this.#object.isLacking) this.#hasCaughtUp = false;
    else this.#reviewOutboxes();
    for (const [token, { sender, heardBefore, stage }] of this.#subscriptions) {
      if (senders.get(sender) === token) continue;
      this.#subscriptions.delete(token);
      if (stage !== 'applied' && (sender.counts.first > heardBefore || sender.receiving.openCount > 0))
        this.#hasCaughtUp = false;
    }
    for (const [sender, token] of senders) {
      const subscription = this.#subscriptions.get(token) ?? this.#begin(sender, token);
      if (subscription.stage === 'receiving' || subscription.stage === 'received') this.#advance(subscription);
    }
  }

  get #hasReadOutboxes(): boolean {
    return this.#exchange.outbox?.hasRead === true && this.#exchange.isHanded && this.#object.isInOrder;
  }

  /** The outboxes of friends count as one more sender. */
  #reviewOutboxes(): void {
    if (this.#hasCaughtUp || this.#isSettling || !this.#hasReadOutboxes) return;
    this.#isSettling = true;
    this.#port.settle(() => {
      this.#isSettling = false;
      this.#hasCaughtUp ||= this.#hasReadOutboxes;
      this.#port.review();
    });
  }

  /** The object learns of a subscription in an event, and until then speaks of the one before. */
  #begin(sender: Peer, token: object): Subscription {
    const subscription: Subscription = { sender, heardBefore: sender.counts.first, stage: 'waiting' };
    this.#subscriptions.set(token, subscription);
    this.#port.settle(() => this.#enter(subscription, 'receiving'));
    return subscription;
  }

  #advance(subscription: Subscription): void {
    const { sender, stage } = subscription;
    const paging = stage === 'received' ? 'done' : this.#object.pagingOf(sender.id as PeerId);
    if (paging === 'paging' || !this.#exchange.hasHandled(sender) || !this.#object.isInOrder) return;
    subscription.stage = 'waiting';
    if (paging === 'done') this.#port.settle(() => this.#enter(subscription, 'applied'));
    else this.#probe(subscription);
  }

  /** An object without a log does not say when it has sent everything. */
  #probe(subscription: Subscription): void {
    const { sender } = subscription;
    const before = sender.receiving.received;
    this.#port.barrier(sender.id as PeerId, (error) => {
      if (error !== undefined) subscription.stage = 'receiving';
      else this.#enter(subscription, sender.receiving.received - before < BACKLOG_RECORDS ? 'received' : 'receiving');
    });
  }

  #enter(subscription: Subscription, stage: Subscription['stage']): void {
    subscription.stage = stage;
    this.#hasCaughtUp ||= stage === 'applied';
    this.#port.review();
  }
}
