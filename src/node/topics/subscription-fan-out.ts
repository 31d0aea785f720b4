/**
 * Fans a topic's messages out to the app's local subscriptions to it. Messages that arrive while
 * there is no local subscription are held for the next one.
 */
import { Observable, Subject } from 'rxjs';
import type { TopicMessage } from './topic-message-format.ts';
import { UnreadQueue, type UnreadLimits } from './unread-queue.ts';

export class SubscriptionFanOut {
  readonly #messages = new Subject<TopicMessage>();
  readonly #held: UnreadQueue<TopicMessage>;
  readonly #missed: (count: number) => void;
  #readers = 0;
  /**
   * For each delivered message, the number of the app's subscriptions to the topic that received it, less those that
   * closed with it still unread. If that number drops to 0, the message is kept for the next subscription.
   */
  readonly #holders = new WeakMap<TopicMessage, number>();
  /** Emits all messages, including this node's own. */
  readonly messages$: Observable<TopicMessage> = new Observable((subscriber) => {
    // Messages that arrived while the app had no subscription to the topic are delivered in a microtask, so that all
    // subscriptions that it makes together get them, and not only the first.
    if (this.#held.length > 0) void Promise.resolve().then(() => this.#handOut());
    this.#readers += 1;
    subscriber.add(() => void (this.#readers -= 1));
    return this.#messages.subscribe(subscriber);
  });

  /**
   * Creates the fan-out of one topic's messages to the app's subscriptions, of which there are none yet.
   * @param missed called with the number of messages that arrived while there was no subscription, and were dropped
   *   from the queue to make room for newer ones
   */
  constructor(limits: UnreadLimits, missed: (count: number) => void) {
    this.#held = new UnreadQueue(limits, ({ bytes }) => bytes.length);
    this.#missed = missed;
  }

  push(message: TopicMessage): void {
    this.#handOut();
    if (this.#messages.observed) this.#give(message);
    else if (!message.ours) this.#held.push(message);
  }

  /**
   * Receives the messages that were still unread when the app closed one of its subscriptions to the topic. A message
   * that no other subscription got is queued for delivery again.
   */
  takeBack(unread: readonly TopicMessage[]): void {
    for (const message of unread) {
      const holders = this.#holders.get(message)! - 1;
      this.#holders.set(message, holders);
      if (holders === 0) this.push(message);
    }
  }

  /**
   * Completes all of the app's subscriptions to the topic.
   * @returns the messages that no subscription received
   */
  close(): readonly TopicMessage[] {
    this.#handOut();
    this.#reportMissed();
    this.#messages.complete();
    return this.#held.takeAll();
  }

  #give(message: TopicMessage): void {
    this.#holders.set(message, this.#readers);
    this.#messages.next(message);
  }

  #handOut(): void {
    // Check before each message that the app is still subscribed, because it may unsubscribe on any message.
    while (this.#held.length > 0 && this.#messages.observed) {
      this.#reportMissed();
      if (this.#messages.observed) this.#give(this.#held.shift()!);
    }
  }

  #reportMissed(): void {
    const count = this.#held.takeLost();
    if (count > 0) this.#missed(count);
  }
}
