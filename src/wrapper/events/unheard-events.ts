/**
 * Holds the events that arrive after a start, before the app listens for them, and reports those that nobody hears.
 * They count as delivered, so nothing else would bring them again.
 */
import type { AgentEvent, Mark } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import { BoundedCounters, shouldReport } from '../../base/util/bounded-counters.ts';
import { BACKLOG_MS, sizeOf, UnreadQueue, type UnreadLimits } from '../../base/util/unread-queue.ts';
import { laggedEvent } from '../../base/loss-events.ts';
import type { Message } from '../intercept/operator-types.ts';

/** Most emitters do not announce a new listener, so they are asked this often while events are held (our choice). */
const POLL_MS = 100;

export interface UnheardPort {
  isUnheard(mark: Mark): boolean;
  /** Drops and reports the event of a person who has been blocked since it came. */
  dropsIfBlocked(event: Message): boolean;
  dispatch(event: Message): void;
  report(event: AgentEvent): void;
  /** {@link UnheardEvents.atRisk} has changed. */
  counted(count: number): void;
}

export class UnheardEvents {
  readonly #clock: Clock;
  readonly #port: UnheardPort;
  readonly #held: UnreadQueue<Message>;
  /** The names of the held events. */
  readonly #waiting = new Set<Mark>();
  /** The names that have had a listener, and are never held again. */
  readonly #heard = new Set<Mark>();
  readonly #unheard = new BoundedCounters();
  #untilMs: number;
  #isCounted = true;
  #cancelTimer: (() => void) | undefined;

  constructor(clock: Clock, limits: UnreadLimits, port: UnheardPort) {
    this.#clock = clock;
    this.#port = port;
    this.#held = new UnreadQueue(limits, ({ data }) => sizeOf(data));
    this.#untilMs = clock.now() + BACKLOG_MS;
  }

  /** The events that a crash would lose, and those whose loss is not reported yet. */
  get atRisk(): number {
    return this.#held.length + this.#held.unreported;
  }

  /** Takes an event that must wait. Otherwise the caller dispatches it, and the earlier ones have gone ahead. */
  holds(event: Message, nowMs: number): boolean {
    const { mark } = event;
    if (this.#hasListener()) this.#release();
    if (!this.#port.isUnheard(mark)) {
      this.#heard.add(mark);
      return false;
    }
    if (nowMs < this.#untilMs && (this.#waiting.has(mark) || !this.#heard.has(mark))) {
      this.#hold(event);
      if (this.#cancelTimer === undefined) this.#after(POLL_MS, () => this.#poll());
      return true;
    }
    this.count(event);
    return false;
  }

  /** Notes an event that nobody hears. Reports are sampled, since a node may only forward. */
  count(event: Message): void {
    const count = this.#unheard.add(event.mark);
    if (shouldReport(count)) this.#report(event.mark, count, [event]);
  }

  /** Stops holding. Events without a listener are dispatched, too, in case the emitter miscounts. */
  end(): void {
    this.#untilMs = -Infinity;
    this.#cancelTimer?.();
    this.#release();
    const all = this.#held.takeAll();
    for (const mark of this.#waiting) {
      const events = all.filter((event) => event.mark === mark);
      this.#report(mark, events.length, events);
    }
    this.#waiting.clear();
    for (const event of all) this.#port.dispatch(event);
    if (all.length > 0) this.#isCounted = false;
    this.#tellCount();
  }

  #tellCount(): void {
    if (!this.#isCounted) this.#port.counted(this.atRisk);
    this.#isCounted = true;
  }

  #hasListener(): boolean {
    return this.#waiting.size > 0 && [...this.#waiting].some((mark) => !this.#port.isUnheard(mark));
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
      this.#tellCount();
    });
  }

  #hold(event: Message): void {
    this.#isCounted = false;
    this.#held.push(event);
    this.#waiting.add(event.mark);
  }

  #release(): void {
    const count = this.#held.takeLost();
    if (count > 0) {
      this.#isCounted = false;
      this.#port.report(laggedEvent('no-listener', { count }));
    }
    this.#waiting.clear();
    for (const event of this.#held.takeAll()) {
      if (this.#port.dropsIfBlocked(event)) this.#isCounted = false;
      else if (this.#waiting.has(event.mark) || this.#port.isUnheard(event.mark)) this.#hold(event);
      else {
        this.#isCounted = false;
        this.#heard.add(event.mark);
        this.#port.dispatch(event);
      }
    }
  }

  #report(mark: Mark, count: number, value: readonly Message[]): void {
    const reason = `\`${mark}\` arrived while the app had no handler for it. Add one before \`node.run\`.`;
    this.#port.report({ name: 'unheard', method: mark, reason, count, value });
  }
}
