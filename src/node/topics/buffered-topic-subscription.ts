/**
 * One local subscription to a topic, with a queue of unread messages. A slow local subscription loses messages, and
 * does not delay the others.
 */
import type { TopicMessage } from './topic-message-format.ts';
import { UnreadQueue, type UnreadLimits } from '../../base/util/unread-queue.ts';

/**
 * A local subscription to a topic, from `topic.subscribe()`. It keeps messages until you read them. If more than
 * `limits.maxUnread` wait, it loses the oldest.
 * @category Networks
 * @example
 * for await (const bytes of topic.subscribe()) {
 *   if (bytes.length === 0) break; // leaving the loop closes the local subscription
 * }
 */
export interface TopicSubscription extends AsyncIterableIterator<Uint8Array>, AsyncDisposable {
  /**
   * The number of messages that this reader has lost. Past `limits.maxUnread` unread messages or 8 MiB, it loses the
   * oldest.
   */
  readonly lost: number;
  /**
   * Ends this local subscription. Its unread messages are kept for the topic's next local subscription, except those
   * that another local subscription has already received. Safe to call twice.
   */
  close(): void;
}

export interface BufferedTopicSubscriptionPort {
  /**
   * Reports how many messages the local subscription lost because its queue overflowed. Called when it next reads, or
   * closes.
   */
  lagged(count: number): void;
  closed(unread: readonly TopicMessage[]): void;
}

export class BufferedTopicSubscription implements TopicSubscription {
  readonly #port: BufferedTopicSubscriptionPort;
  readonly #unread: UnreadQueue<TopicMessage>;
  /** Calls of `next` that wait for a message. */
  readonly #waiting: ((result: IteratorResult<Uint8Array, undefined>) => void)[] = [];
  #state: 'open' | 'ended' | 'closed' = 'open';

  constructor(limits: UnreadLimits, port: BufferedTopicSubscriptionPort) {
    this.#unread = new UnreadQueue(limits, ({ bytes }) => bytes.length);
    this.#port = port;
  }

  get lost(): number {
    return this.#unread.lost;
  }

  push(message: TopicMessage): void {
    if (this.#state !== 'open') return;
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) return waiting({ done: false, value: message.bytes });
    this.#unread.push(message);
  }

  next(): Promise<IteratorResult<Uint8Array, undefined>> {
    this.#reportLost();
    const value = this.#unread.shift()?.bytes;
    if (value !== undefined) return Promise.resolve({ done: false, value });
    if (this.#state !== 'open') return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  return(): Promise<IteratorResult<Uint8Array, undefined>> {
    this.close();
    return Promise.resolve({ done: true, value: undefined });
  }

  /** Stops accepting new messages from the topic. Those that are already queued can still be read. */
  end(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ended';
    for (const waiting of this.#waiting.splice(0)) waiting({ done: true, value: undefined });
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.end();
    this.#state = 'closed';
    const unread = this.#unread.takeAll();
    this.#reportLost();
    this.#port.closed(unread);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #reportLost(): void {
    const count = this.#unread.takeLost();
    if (count > 0) this.#port.lagged(count);
  }
}
