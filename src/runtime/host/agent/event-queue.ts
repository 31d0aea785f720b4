/**
 * The FIFO queue of one agent's events. `limits.maxQueuedEvents` and `limits.maxQueuedBytes` bound its size: a full
 * queue refuses further events, except those that are bounded elsewhere, such as replies to the agent's own requests.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { bytesOf, isRefusable, type AgentInput } from './event.ts';

export class EventQueue {
  readonly #our: PeerId;
  readonly #limits: Pick<NodeLimits, 'maxQueuedEvents' | 'maxQueuedBytes'>;
  #events: AgentInput[] = [];
  #bytes = 0;
  #refused = 0;

  constructor(our: PeerId, limits: Pick<NodeLimits, 'maxQueuedEvents' | 'maxQueuedBytes'>) {
    this.#our = our;
    this.#limits = limits;
  }

  get length(): number {
    return this.#events.length;
  }

  /** Whether the queue has room for this event. If not, the event is added to the count of refused events. */
  admits(event: AgentInput): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#limits;
    if ((this.#events.length < maxQueuedEvents && this.#bytes < maxQueuedBytes) || !isRefusable(event, this.#our))
      return true;
    this.#refused += 1;
    return false;
  }

  /** Appends an event without checking the queue's size limits, so call {@link admits} first. */
  push(event: AgentInput): void {
    this.#bytes += bytesOf(event);
    this.#events.push(event);
  }

  unshift(event: AgentInput): void {
    this.#bytes += bytesOf(event);
    this.#events.unshift(event);
  }

  shift(): AgentInput | undefined {
    const event = this.#events.shift();
    if (event !== undefined) this.#bytes -= bytesOf(event);
    return event;
  }

  /** Returns the number of events that were refused since the last call because the queue was full. */
  takeRefused(): number {
    const refused = this.#refused;
    this.#refused = 0;
    return refused;
  }

  takeAll(): readonly AgentInput[] {
    const events = this.#events;
    this.#events = [];
    this.#bytes = 0;
    return events;
  }
}
