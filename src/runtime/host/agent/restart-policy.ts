/** Bounds the restarts after exceptions, as the restart intensity of an Erlang supervisor does. */
import type { AgentInput } from './event.ts';

/** An agent stops after this many restarts in a row, each within a minute of the one before (our choices). */
export const MAX_RESTARTS = 5;
const CALM_MS = 60_000;

export class RestartPolicy {
  #restarts = 0;
  #lastMs = -Infinity;
  /** The last event that got a second attempt, or the id of its rumor. */
  #retried: AgentInput | string | undefined;

  /** Counts a restart. @returns whether the agent may have it */
  admitsRestart(nowMs: number): boolean {
    this.#restarts = Math.abs(nowMs - this.#lastMs) > CALM_MS ? 1 : this.#restarts + 1;
    this.#lastMs = nowMs;
    return this.#restarts <= MAX_RESTARTS;
  }

  /**
   * Whether a failed event comes again after the restart. Nobody else would repeat it. A message or a sign gets only
   * one further attempt, so that it cannot stop the agent at every start.
   */
  admitsRetry(event: AgentInput): boolean {
    if (!['onRumor', 'onAgent', 'onPoke'].includes(event.handler)) return event.handler === 'onWake';
    const before = this.#retried;
    this.#retried = event.handler === 'onRumor' ? event.rumor.id : event;
    return this.#retried !== before;
  }
}
