/**
 * Decides which of an emitter's events wait in the {@link UnreadBuffer}, and when its listeners get them. An event
 * waits if its name has no listener, and has had none since the start, for `BACKLOG_MS` at most. Events of one name
 * keep their order.
 *
 * The count for a crash is saved with the delivery of each event that waits. It is lowered a moment after a release, by
 * the timer that runs while any event waits, so it can be too high but never too low.
 */
import type { Mark } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import { BACKLOG_MS, type UnreadBuffer } from '../../base/unread-buffer.ts';
import type { Message } from '../intercept/operator-types.ts';

/** Most emitters do not announce a new listener, so they are asked this often while events wait (our choice). */
const POLL_MS = 100;

export interface LateListenersPort {
  lacksListener(mark: Mark): boolean;
  dispatch(event: Message): void;
  saveCount(count: number): void;
}

export class LateListeners {
  readonly #clock: Clock;
  readonly #buffer: UnreadBuffer<Message>;
  readonly #port: LateListenersPort;
  /** The names of the events in the buffer. */
  readonly #waiting = new Set<Mark>();
  /** The names that have had a listener. */
  readonly #heard = new Set<Mark>();
  #untilMs: number;
  #cancelTimer: (() => void) | undefined;

  constructor(clock: Clock, buffer: UnreadBuffer<Message>, port: LateListenersPort) {
    this.#clock = clock;
    this.#buffer = buffer;
    this.#port = port;
    this.#untilMs = clock.now() + BACKLOG_MS;
  }

  /** Takes an event that must wait. Otherwise the caller dispatches it, and the earlier ones have gone ahead. */
  buffers(event: Message, nowMs: number): boolean {
    const { mark } = event;
    if (this.#hasListener()) this.#release();
    if (!this.#port.lacksListener(mark)) this.#heard.add(mark);
    else if (nowMs >= this.#untilMs || (this.#heard.has(mark) && !this.#waiting.has(mark)))
      this.#buffer.countUnheard(event);
    else {
      this.#buffer.add(event);
      this.#waiting.add(mark);
      if (this.#cancelTimer === undefined) this.#after(POLL_MS, () => this.#poll());
      return true;
    }
    return false;
  }

  /** Ends the wait. Events without a listener are dispatched, too, in case the emitter miscounts. */
  end(): void {
    this.#untilMs = -Infinity;
    this.#cancelTimer?.();
    this.#release();
    this.#waiting.clear();
    for (const event of this.#buffer.end()) this.#port.dispatch(event);
    this.#saveCount();
  }

  #saveCount(): void {
    const count = this.#buffer.takeChange();
    if (count !== undefined) this.#port.saveCount(count);
  }

  #hasListener(): boolean {
    return this.#waiting.size > 0 && [...this.#waiting].some((mark) => !this.#port.lacksListener(mark));
  }

  #poll(): void {
    if (this.#clock.now() >= this.#untilMs) return this.end();
    // The app gets one more interval to add its other listeners.
    if (this.#waiting.size > 0) this.#after(POLL_MS, this.#hasListener() ? () => this.#drain() : () => this.#poll());
  }

  /** A loop around `once` takes one event in each turn. */
  #drain(): void {
    if (!this.#hasListener()) return this.#poll();
    this.#release();
    this.#after(0, () => this.#drain());
  }

  #after(delayMs: number, act: () => void): void {
    this.#cancelTimer = this.#clock.after(delayMs, () => {
      this.#cancelTimer = undefined;
      act();
      this.#saveCount();
    });
  }

  #release(): void {
    this.#waiting.clear();
    this.#buffer.release((event) => {
      const mustWait = this.#waiting.has(event.mark) || this.#port.lacksListener(event.mark);
      (mustWait ? this.#waiting : this.#heard).add(event.mark);
      if (!mustWait) this.#port.dispatch(event);
      return !mustWait;
    });
  }
}
