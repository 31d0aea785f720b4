/**
 * Delivers link events, such as a link going up or down, to the code that uses the class `Links`. They come one at a
 * time, in order, and never synchronously from within a call to a method of `Links`.
 */
import { cancelTurn, nextTurn, type Turn } from '#platform';

export class LinkEventQueue {
  /** The events of one event-loop turn: at most a few for each connection. Messages bypass this queue. */
  readonly events: (() => void)[] = [];
  #delivering = false;
  #turnEnd: Turn | undefined;

  /** Queues an event, without delivering it. */
  add(event: () => void): void {
    this.events.push(event);
  }

  /** Delivers all events now. For use in socket events and timers. */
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
