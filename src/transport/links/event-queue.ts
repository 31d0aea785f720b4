/** Delivers link events to the owner of `Links` one at a time, in order, and never from within one of its calls. */
import { cancelTurn, nextTurn } from '#platform';
import type { Turn } from '#platform';

export class LinkEventQueue {
  /** The events of one event-loop turn: at most a few for each connection. Messages bypass this queue. */
  readonly events: (() => void)[] = [];
  #delivering = false;
  #turnEnd: Turn | undefined;

  /** Queues an event, without delivering it. */
  add(event: () => void): void {
    this.events.push(event);
  }

  /** Delivers all queued events now. Only for socket events and timers, where no call to `Links` is on the stack. */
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

  /** Delivers all events in the next event-loop turn. For use within calls from the owner of `Links`. */
  deliverLater(): void {
    if (this.events.length === 0 || this.#delivering) return;
    this.#turnEnd ??= nextTurn(() => this.deliver());
  }
}
