/** Turns the Acks of an object's subscribers into confirmations of its own calls, with one fence for each. */
import type { ObjectTask } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Confirmation, ObjectProgress } from '../../base/object-exchange.ts';
import type { Peer } from '../../runtime/exchange/peer.ts';
import type { ExchangeProgress } from '../../runtime/host/rumors/exchange-progress.ts';

export interface ConfirmationPort {
  /** Whether proxy passing holds a rumor, which is then neither in a page nor in the exchange. */
  isHolding(): boolean;
  /** Runs a task as an event of the object. Resolves once that has ended. */
  run(task: ObjectTask): Promise<void>;
}

/** `confirm` is due once the subscriber has acknowledged the rumors from `next` to `last`. */
interface Fence {
  readonly confirm: Confirmation<ObjectTask>;
  readonly last: number;
  next: number;
}

export class ConfirmationTracker {
  /** Set while a confirmation is on its way to the disk. */
  saving: Promise<void> | undefined;
  readonly #object: ObjectProgress<ObjectTask>;
  readonly #exchange: ExchangeProgress;
  readonly #port: ConfirmationPort;
  readonly #fences = new WeakMap<object, Fence>();

  constructor(object: ObjectProgress<ObjectTask>, exchange: ExchangeProgress, port: ConfirmationPort) {
    [this.#object, this.#exchange, this.#port] = [object, exchange, port];
  }

  review(): void {
    if (this.saving !== undefined) return;
    for (const [subscriber, token] of this.#exchange.subscribers) {
      if (!this.#object.isServed(subscriber.id as PeerId)) continue;
      const fence = this.#fences.get(token) ?? this.#place(subscriber, token);
      // Without a fence, nothing that the subscriber has lost was an unconfirmed call.
      if (fence === undefined) this.#exchange.takeLostCount(subscriber);
      if (fence === undefined || subscriber.losses.unsent.lost > 0) continue;
      fence.next = this.#exchange.firstUnacknowledged(subscriber, fence.next);
      if (fence.next <= fence.last) continue;
      this.#fences.delete(token);
      this.saving = this.#save(this.#ifServed(fence, subscriber));
      return;
    }
    this.#reviewOutbox();
  }

  /** A relay's copy confirms the calls for a pal as that pal's Ack would. */
  #reviewOutbox(): void {
    const served = this.#object.awaitsAcks ? (this.#exchange.outbox?.served ?? []) : [];
    for (const pal of served) {
      const confirm = this.#object.confirmationBy(pal, this.#exchange.sinceOf(pal), this.#port.isHolding());
      if (confirm === undefined) continue;
      this.saving = this.#save(confirm(0));
      return;
    }
  }

  #place({ id, since }: Peer, token: object): Fence | undefined {
    if (!this.#object.awaitsAcks) return undefined;
    const confirm = this.#object.confirmationBy(id as PeerId, since, this.#port.isHolding());
    if (confirm !== undefined) this.#fences.set(token, { confirm, last: this.#exchange.last, next: 0 });
    return this.#fences.get(token);
  }

  /** An event ahead of this task may find that the exchange has dropped rumors for the subscriber. */
  #ifServed({ confirm }: Fence, subscriber: Peer): ObjectTask {
    const task = confirm(this.#exchange.takeLostCount(subscriber));
    return (bowl) => (this.#object.isServed(subscriber.id as PeerId) ? task(bowl) : []);
  }

  async #save(task: ObjectTask): Promise<void> {
    const outcome = { isDone: false };
    await this.#port.run((bowl) => {
      outcome.isDone = true;
      return task(bowl);
    });
    this.saving = undefined;
    if (outcome.isDone) this.review();
  }
}
