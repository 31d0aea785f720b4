/**
 * After a failed write, holds back the events that come from the disk again, such as rumors and timers, until a write
 * succeeds. Otherwise a full disk would repeat their handlers, with all side effects, at each restart. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import type { CommitCallback } from '../../../store/store.ts';

/** The delay between two probes of the disk (our choice). */
const PROBE_MS = 1_000;
/** A disk may have room for a probe, and none for an event. Probes then wait longer, up to this (our choice). */
const MAX_BACKOFF_MS = 32_000;

export class DiskGate {
  readonly #clock: Clock;
  readonly #writeProbe: (done: CommitCallback) => void;
  readonly #alarm: Alarm;
  /** `probed`: a probe has succeeded, and no event has been written since. */
  #state: 'open' | 'closed' | 'probed' = 'open';
  /** At most one for each timer, each queued delivery, and the next rumor. */
  #waiting: (() => void)[] = [];
  #backoffMs = 0;

  constructor(clock: Clock, writeProbe: (done: CommitCallback) => void) {
    this.#clock = clock;
    this.#writeProbe = writeProbe;
    this.#alarm = new Alarm(clock, () => this.#probe());
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** Calls `enqueue` now, or once a write has succeeded. */
  pass(enqueue: () => void): void {
    if (!this.isClosed) return enqueue();
    if (this.#waiting.push(enqueue) > 1) return;
    if (this.#backoffMs === 0) this.#probe();
    else this.#alarm.set(this.#clock.now() + this.#backoffMs);
  }

  /** Notes the result of a write of the agent's events. */
  wrote(error: Error | undefined): void {
    if (error === undefined) {
      this.#backoffMs = 0;
      return this.#open('open');
    }
    if (this.#state === 'probed') this.#backoffMs = Math.min(Math.max(2 * this.#backoffMs, PROBE_MS), MAX_BACKOFF_MS);
    this.#state = 'closed';
  }

  /** Forgets the waiting events, since their run has ended. */
  clear(): void {
    this.#waiting = [];
    this.#alarm.clear();
  }

  #probe(): void {
    this.#writeProbe((error) => {
      if (this.#waiting.length === 0) return;
      if (error === undefined) this.#open('probed');
      else this.#alarm.set(this.#clock.now() + PROBE_MS);
    });
  }

  #open(state: 'open' | 'probed'): void {
    this.#state = state;
    const waiting = this.#waiting;
    if (waiting.length === 0) return;
    this.clear();
    for (const enqueue of waiting) enqueue();
  }
}
