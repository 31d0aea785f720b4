/**
 * Schedules the lookups of host names for a resolver that may be slow or silent, and whose lookups cannot be cancelled.
 * Node runs two of them at a time for the whole process, and does not exit before its queue is empty. So the queue is
 * here, where a lookup ends with its last caller, and only one runs, which leaves the other to the app.
 */
import type { Clock } from '../../base/clock.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';

/** Resolves with the IP addresses of a name, the preferred one first. */
export type LookUp = (name: string) => Promise<readonly string[]>;

/** After this wait a name's last answer serves, as in RFC 8767 (our choice: a working resolver is faster). */
export const STALE_AFTER_MS = 1_000;
/** The age up to which it does (our choice: ten times the longest pause between two dials of a friend). */
export const MAX_ANSWER_AGE_MS = 600_000;
/** The most names whose last answer is kept (our choice: the default of `maxLinks`). */
export const MAX_ANSWERS = 256;

interface Caller {
  readonly isUrgent: boolean;
  answered(ips: readonly string[]): void;
  failed(error: unknown): void;
}

export class NameResolver {
  readonly #lookUp: LookUp;
  readonly #clock: Clock;
  /** By name, in the order of arrival. No set is empty, so the pending dials bound this. */
  readonly #callers = new Map<string, Set<Caller>>();
  readonly #answers = new Map<string, { readonly ips: readonly string[]; readonly atMs: number }>();
  #isBusy = false;

  /** @param clock must be monotonic */
  constructor(lookUp: LookUp, clock: Clock) {
    this.#lookUp = lookUp;
    this.#clock = clock;
  }

  /**
   * Rejects with the lookup's error, or with the signal's reason.
   * @param isUrgent goes before other names. A stranger can announce many whose servers never answer
   */
  resolve(name: string, signal: AbortSignal, isUrgent: boolean): Promise<readonly string[]> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const callers = this.#callers.get(name) ?? new Set();
      const leave = (): void => {
        cancelTimer();
        signal.removeEventListener('abort', abort);
        callers.delete(caller);
        if (callers.size === 0) this.#callers.delete(name);
      };
      const caller: Caller = {
        isUrgent,
        answered: (ips) => {
          leave();
          resolve(ips);
        },
        failed: (error) => {
          leave();
          reject(error);
        },
      };
      const abort = (): void => caller.failed(signal.reason);
      const cancelTimer = this.#clock.after(STALE_AFTER_MS, () => {
        const last = this.#answers.get(name);
        if (last !== undefined && this.#clock.now() - last.atMs <= MAX_ANSWER_AGE_MS) caller.answered(last.ips);
      });
      signal.addEventListener('abort', abort);
      this.#callers.set(name, callers.add(caller));
      void this.#work();
    });
  }

  async #work(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    for (let name = this.#next(); name !== undefined; name = this.#next()) {
      try {
        const ips = await this.#lookUp(name);
        this.#answers.delete(name);
        this.#answers.set(name, { ips, atMs: this.#clock.now() });
        keepNewest(this.#answers, MAX_ANSWERS);
        for (const caller of this.#callers.get(name) ?? []) caller.answered(ips);
      } catch (error) {
        // Any other error says nothing about the name.
        if ((error as { readonly code?: unknown }).code === 'ENOTFOUND') this.#answers.delete(name);
        for (const caller of this.#callers.get(name) ?? []) caller.failed(error);
      }
    }
    this.#isBusy = false;
  }

  #next(): string | undefined {
    const waiting = [...this.#callers];
    const [name] = waiting.find(([, callers]) => [...callers].some(({ isUrgent }) => isUrgent)) ?? waiting[0] ?? [];
    return name;
  }
}
