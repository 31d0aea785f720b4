/** The messages of a topic on their way to its readers. Those that come while there is none wait for the next one. */
import { Observable, Subject } from 'rxjs';
import type { TopicMessage } from './message.ts';
import { UnreadQueue } from './unread-queue.ts';
import type { UnreadLimits } from './unread-queue.ts';

export class Inbox {
  readonly #messages = new Subject<TopicMessage>();
  readonly #held: UnreadQueue<TopicMessage>;
  readonly #missed: (count: number) => void;
  #readers = 0;
  /** For each message that was handed out, the readers that have not given it back. */
  readonly #holders = new WeakMap<TopicMessage, number>();
  /** All messages, also those of this node. */
  readonly messages$: Observable<TopicMessage> = new Observable((subscriber) => {
    // A moment later, so that all readers that start together get the held messages.
    if (this.#held.length > 0) void Promise.resolve().then(() => this.#handOut());
    this.#readers += 1;
    subscriber.add(() => void (this.#readers -= 1));
    return this.#messages.subscribe(subscriber);
  });

  /** @param missed called with the number of held messages that made room for newer ones */
  constructor(limits: UnreadLimits, missed: (count: number) => void) {
    this.#held = new UnreadQueue(limits, ({ bytes }) => bytes.length);
    this.#missed = missed;
  }

  push(message: TopicMessage): void {
    this.#handOut();
    if (this.#messages.observed) this.#give(message);
    else if (!message.ours) this.#held.push(message);
  }

  /** A reader has closed without reading these. Those that no other reader got go to the next one. */
  takeBack(unread: readonly TopicMessage[]): void {
    for (const message of unread) {
      const holders = this.#holders.get(message)! - 1;
      this.#holders.set(message, holders);
      if (holders === 0) this.push(message);
    }
  }

  /** Ends all readers. @returns the messages that none of them got */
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
    // Each message may end its reader.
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
