/** Delivers events to the app one at a time, in order, and never from within a call that the app made. */
import { cancelTurn, nextTurn } from '#platform';
import type { Turn } from '#platform';

export class LinkEventQueue {
  /** The events of one turn: at most a few for each connection. Messages do not go through here. */
  readonly events: (() => void)[] = [];
  #delivering = false;
  #turnEnd: Turn | undefined;

  /** Queues an event, without delivering it. */
  add(event: () => void): void {
    this.events.push(event);
  }

  /** Delivers all events now. For callers that are socket events or timers. */
  deliver(): void {
    if (this.#delivering) return;
    cancelTurn(this.#turnEnd);
    this.#turnEnd = undefined;
    this.#delivering = true;
    try {
      for (let event = this.events.shift(); event !== undefined; event = this.events.shift()) event();
    } finally {
      this.#delivering = false;
    }
  }

  /** Delivers all events when the turn ends. For callers that are calls of the app. */
  deliverLater(): void {
    if (this.events.length === 0 || this.#delivering) return;
    this.#turnEnd ??= nextTurn(() => this.deliver());
  }
}
