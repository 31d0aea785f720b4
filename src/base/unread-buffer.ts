/**
 * The messages that arrive after a start, and wait for an emitter's listener or the first subscriber of `received$`.
 * They count as delivered, so nothing else would bring them again. A message leaves in one of five ways:
 *
 *     a reader takes it                  `release`
 *     its sender is blocked meanwhile    `missed`, unless it is known to be that person's own
 *     the buffer overflows               `lagged`, or as part of `unheard` if the wait ends with one
 *     the wait ends                      `unheard`, which hands it back
 *     the process dies                   `lagged` at the next start, from the saved count
 *
 * Invariant: {@link UnreadBuffer.atRisk} is the number of messages that are here, or have overflowed without a report.
 * The owner saves it whenever {@link UnreadBuffer.takeChange} says so. That also holds inside a reader's callback: the
 * later messages are still here, so an `end` or a `release` from there takes them. Sans-I/O.
 */
import type { AgentEvent, Mark } from './agent.ts';
import { laggedEvent } from './loss-events.ts';
import { BoundedCounters, shouldReport } from './util/bounded-counters.ts';
import { sizeOf, UnreadQueue, type UnreadLimits } from './util/unread-queue.ts';

/** After `node.run`, unread messages wait this long for their first reader (our choice: a slow first render). */
export const BACKLOG_MS = 30_000;

const ADVICE = {
  'no-listener': 'the app had no handler for it. Add one before `node.run`',
  'no-subscriber': 'nothing read `received$`. Subscribe right after `node.run`',
} as const;

export interface UnreadPort<Message> {
  readonly kind: keyof typeof ADVICE;
  /** Whether nothing else has the message. Any other is neither counted nor reported. */
  needsReader(message: Message): boolean;
  /** `undefined` unless a block drops the message. Otherwise it has an element if `missed` must count the message. */
  dropIfBlocked(message: Message): readonly unknown[] | undefined;
  blocked(count: number): void;
  report(event: AgentEvent): void;
}

export class UnreadBuffer<Message extends { readonly mark: Mark; readonly data: unknown }> {
  atRisk = 0;
  readonly #port: UnreadPort<Message>;
  readonly #queue: UnreadQueue<Message>;
  readonly #unheard = new BoundedCounters();
  /** The messages that a running {@link #drain} has yet to reach. They follow those in `#queue`. */
  #undrained: Message[] = [];
  #savedCount = 0;

  constructor(limits: UnreadLimits, port: UnreadPort<Message>) {
    this.#port = port;
    this.#queue = new UnreadQueue(limits, ({ data }) => sizeOf(data));
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  /** Reports the count that an earlier run has saved. */
  crashed(count: number): void {
    this.#port.report(laggedEvent('crash-before-listener', { count }));
  }

  /**
   * @param coming further messages, whose delivery is in the same write as the count
   * @returns the count to save; `undefined` if that is saved already
   */
  takeChange(coming = 0): number | undefined {
    const [before, count] = [this.#savedCount, this.atRisk + coming];
    this.#savedCount = count;
    return count === before ? undefined : count;
  }

  add(message: Message): void {
    if (this.#port.needsReader(message)) this.atRisk += 1;
    this.#queue.push(message);
  }

  /** Offers each message in order. @param take returns `false` to leave the message here */
  release(take: (message: Message) => boolean): void {
    this.#reportOverflow(this.#queue.takeLost());
    this.#drain((message) => void (take(message) || this.add(message)));
  }

  /** Reports the messages that are left. The event of the oldest one's mark also counts those that did not fit. */
  end(): readonly Message[] {
    const left: Message[] = [];
    this.#queue.takeLost();
    const overflow = this.#drain((message) => void (this.#port.needsReader(message) && left.push(message)));
    if (left.length === 0) this.#reportOverflow(overflow);
    for (const mark of new Set(left.map((message) => message.mark))) {
      const messages = left.filter((message) => message.mark === mark);
      this.#reportUnheard(mark, messages.length + (mark === left[0]?.mark ? overflow : 0), messages);
    }
    return left;
  }

  /** Notes a message that neither waits nor has a reader. Reports are sampled, since a node may only forward. */
  countUnheard(message: Message): void {
    const count = this.#unheard.add(message.mark);
    if (shouldReport(count)) this.#reportUnheard(message.mark, count, [message]);
  }

  /**
   * Each message is checked at its turn, since the reader of an earlier one may block its sender.
   * @returns how many messages that needed a reader had overflowed
   */
  #drain(each: (message: Message) => void): number {
    const messages = (this.#undrained = this.#queue.takeAll().concat(this.#undrained.splice(0)));
    const overflow = this.atRisk - messages.filter((message) => this.#port.needsReader(message)).length;
    let blocked = 0;
    this.atRisk -= overflow;
    for (let message = messages.shift(); message !== undefined; message = messages.shift()) {
      if (this.#port.needsReader(message)) this.atRisk -= 1;
      const counted = this.#port.dropIfBlocked(message);
      if (counted === undefined) each(message);
      else if (this.#port.needsReader(message)) blocked += counted.length;
    }
    if (blocked > 0) this.#port.blocked(blocked);
    return overflow;
  }

  #reportOverflow(count: number): void {
    if (count > 0) this.#port.report(laggedEvent(this.#port.kind, { count }));
  }

  #reportUnheard(mark: Mark, count: number, value: readonly Message[]): void {
    const reason = `\`${mark}\` arrived while ${ADVICE[this.#port.kind]}.`;
    this.#port.report({ name: 'unheard', method: mark, reason, count, value });
  }
}
