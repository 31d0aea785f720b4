/**
 * Fans a topic's messages out to its readers. Messages that arrive while there is no reader are held for the next one.
 */
import { Observable, Subject } from 'rxjs';
import type { TopicMessage } from './topic-message-format.ts';
import { UnreadQueue } from './unread-queue.ts';
import type { UnreadLimits } from './unread-queue.ts';

export class ReaderFanOut {
  readonly #messages = new Subject<TopicMessage>();
  readonly #held: UnreadQueue<TopicMessage>;
  readonly #missed: (count: number) => void;
  #readers = 0;
  /**
   * For each delivered message, the number of readers that received it, less those that closed without reading it. If
   * that number drops to 0, the message is kept for the next reader.
   */
  readonly #holders = new WeakMap<TopicMessage, number>();
  /** Emits all messages, including this node's own. */
  readonly messages$: Observable<TopicMessage> = new Observable((subscriber) => {
    // Messages that arrived while there was no reader are delivered in a microtask, so that all readers that subscribe
    // together get them, and not only the first.
    if (this.#held.length > 0) void Promise.resolve().then(() => this.#handOut());
    this.#readers += 1;
    subscriber.add(() => void (this.#readers -= 1));
    return this.#messages.subscribe(subscriber);
  });

  /**
   * Creates a fan-out without readers.
   * @param missed called with the number of messages that were held for the next reader, and evicted by newer ones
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
   * Takes back the messages that a closed reader left unread. A message that no other reader got goes to the next
   * reader.
   */
  takeBack(unread: readonly TopicMessage[]): void {
    for (const message of unread) {
      const holders = this.#holders.get(message)! - 1;
      this.#holders.set(message, holders);
      if (holders === 0) this.push(message);
    }
  }

  /**
   * Ends all readers.
   * @returns the messages that no reader received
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
    // Check for readers in each round, because any message may make its reader unsubscribe.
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
