/**
 * The messages that reach an agent without `onAgent` before its app has subscribed to `received$`. They count as
 * delivered, so nothing else would bring them again.
 */
import type { Observable, Subscriber } from 'rxjs';
import type { Rumor } from '../base/agent.ts';
import type { Clock } from '../base/clock.ts';
import { BACKLOG_MS, sizeOf, UnreadQueue, type UnreadLimits } from '../base/util/unread-queue.ts';

const liveStreams = new WeakMap<object, unknown>();

/** Notes the variant of a `received$` that leaves the backlog alone. */
export function withLive<T>(received$: Observable<T>, live$: Observable<T>): Observable<T> {
  liveStreams.set(received$, live$);
  return received$;
}

/** For hearsay's own subscribers: an app's `received$` without the backlog, which is the app's. */
export function liveOf<Stream extends Observable<unknown>>(received$: Stream): Stream {
  return (liveStreams.get(received$) as Stream | undefined) ?? received$;
}

export class ReceivedBacklog {
  readonly #clock: Clock;
  #queue: UnreadQueue<Rumor> | undefined;
  #untilMs = Infinity;

  constructor(limits: UnreadLimits, clock: Clock) {
    this.#clock = clock;
    this.#queue = new UnreadQueue(limits, ({ data }) => sizeOf(data));
  }

  get isOpen(): boolean {
    if (this.#queue !== undefined && this.#clock.now() > this.#untilMs) this.#queue = undefined;
    return this.#queue !== undefined;
  }

  started(): void {
    this.#untilMs = this.#clock.now() + BACKLOG_MS;
  }

  push(rumor: Rumor): void {
    if (this.isOpen) this.#queue!.push(rumor);
  }

  /**
   * Emits the backlog. If the subscriber leaves midway, as `firstValueFrom` does, the rest waits for the next.
   * @returns the number of messages that did not fit
   */
  handTo(subscriber: Subscriber<Rumor>): number {
    if (!this.isOpen) return 0;
    const queue = this.#queue!;
    this.#queue = undefined;
    while (queue.length > 0 && !subscriber.closed) subscriber.next(queue.shift()!);
    if (queue.length > 0) this.#queue = queue;
    return queue.takeLost();
  }
}
