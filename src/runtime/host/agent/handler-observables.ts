/** Tracks the subscriptions to the Observables that an agent's handlers returned. */
import { Subscription } from 'rxjs';
import type { Emission } from '../../../base/agent.ts';
import type { Stream } from '../../../base/effect-guards.ts';
import type { Subscriber } from '../subscriptions/incoming-subscriptions.ts';

export interface StreamPort {
  emitted(emission: Emission): void;
  failed(error: unknown): void;
}

export class HandlerObservables {
  readonly #ends = new Set<() => void>();

  get size(): number {
    return this.#ends.size;
  }

  /** Subscribes to the stream until it ends, its subscriber leaves, or {@link endAll} is called. */
  follow(stream: Stream, subscriber: Subscriber | undefined, port: StreamPort): void {
    const subscription = new Subscription();
    const end = (): void => {
      this.#ends.delete(end);
      subscription.unsubscribe();
    };
    const failed = (error: unknown): void => {
      if (this.#ends.delete(end)) port.failed(error);
    };
    this.#ends.add(end);
    try {
      subscription.add(
        stream.subscribe({
          next: (emission) => {
            if (this.#ends.has(end)) port.emitted(emission);
          },
          error: failed,
          complete: () => this.#ends.delete(end),
        }),
      );
    } catch (error) {
      // An Observable of another library may throw from `subscribe`, whereas one of RxJS calls `error`.
      failed(error);
    }
    subscriber?.onEnd(end);
  }

  endAll(): void {
    for (const end of [...this.#ends]) end();
  }
}
