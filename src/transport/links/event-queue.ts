/**
 * Delivers link events, such as a link going up or down, to the code that uses the class `Links`. They come one at a
 * time, in order, and never synchronously from within a call to a method of `Links`.
 */
import { cancelTurn, nextTurn } from '#platform';
import type { Turn } from '#platform';

export class LinkEventQueue {
  /**
   * The link events that wait to be delivered, such as a link going up or down, each as a callback. The queue is
   * emptied in every turn of the event loop, so it holds at most a few for each connection. Messages from peers are
   * delivered without being queued here.
   */
  readonly events: (() => void)[] = [];
  #delivering = false;
  #turnEnd: Turn | undefined;

  /** Queues an event, without delivering it. */
  add(event: () => void): void {
    this.events.push(event);
  }

  /**
   * Delivers all queued link events now. Call it only from a socket event or a timer, so that code which calls a method
   * of `Links` never gets an event in the middle of that call.
   */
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

  /**
   * Delivers all queued link events in the next event-loop turn. The methods of `Links` use this, so that their caller
   * never gets an event in the middle of its own call.
   */
  deliverLater(): void {
    if (this.events.length === 0 || this.#delivering) return;
    this.#turnEnd ??= nextTurn(() => this.deliver());
  }
}
