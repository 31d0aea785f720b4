/**
 * Fans a topic's messages out to the app's local subscriptions to it. Messages that arrive while
 * there is no local subscription are held for the next one.
 */
import { Observable, Subject } from 'rxjs';
import type { TopicMessage } from './topic-message-format.ts';
import { UnreadQueue, type UnreadLimits } from '../../base/util/unread-queue.ts';

export class SubscriptionFanOut {
  readonly #messages = new Subject<TopicMessage>();
  readonly #unread: UnreadQueue<TopicMessage>;
  readonly #missed: (count: number) => void;
  #readers = 0;
  /** For each delivered message, the subscriptions that have not returned it unread. At 0, it goes to the next one. */
  readonly #holders = new WeakMap<TopicMessage, number>();
  /** Emits all messages, including this node's own. */
  readonly messages$: Observable<TopicMessage> = new Observable((subscriber) => {
    // Deliver in a microtask, so that all subscriptions made together get the held messages.
    if (this.#unread.length > 0) void Promise.resolve().then(() => this.#handOut());
    this.#readers += 1;
    subscriber.add(() => void (this.#readers -= 1));
    return this.#messages.subscribe(subscriber);
  });

  /** @param missed called with the number of held messages that were evicted by newer ones */
  constructor(limits: UnreadLimits, missed: (count: number) => void) {
    this.#unread = new UnreadQueue(limits, ({ bytes }) => bytes.length);
    this.#missed = missed;
  }

  push(message: TopicMessage): void {
    this.#handOut();
    if (this.#messages.observed) this.#give(message);
    else if (!message.ours) this.#unread.push(message);
  }

  /** Takes back a closed subscription's unread messages. Those that no other subscription got are queued again. */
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
    return this.#unread.takeAll();
  }

  #give(message: TopicMessage): void {
    this.#holders.set(message, this.#readers);
    this.#messages.next(message);
  }

  #handOut(): void {
    // Check before each message that the app is still subscribed, because it may unsubscribe on any message.
    while (this.#unread.length > 0 && this.#messages.observed) {
      this.#reportMissed();
      if (this.#messages.observed) this.#give(this.#unread.shift()!);
    }
  }

  #reportMissed(): void {
    const count = this.#unread.takeLost();
    if (count > 0) this.#missed(count);
  }
}
