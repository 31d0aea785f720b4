/** Knows whether a keeper's database works, repeats requests while it does not, and follows other instances. */
import type { Clock } from '../../../../base/clock.ts';
import { HearsayError } from '../../../../base/errors.ts';
import { isDamage } from '../../../../store/database/abstract-level-operations.ts';
import { bytesOf } from '../../../../store/keeper/keeper-database.ts';
import { COPIED, isBeingFilled } from './copy-database.ts';
import type { Heads } from './heads.ts';

export interface AvailabilityPort {
  readonly clock: Clock;
  /** Called once when the database begins to fail, and with `undefined` when it works again. */
  readonly onFailure?: ((error: Error | undefined) => void) | undefined;
}

/** How late an instance learns of a change whose hint was lost, and of the others' share of the totals (our choice). */
export const POLL_MS = 5_000;
const RETRY_MS = 1_000;
const PROBE = 'k/probe';

export class Availability {
  /** The number of failed attempts. */
  failures = 0;
  readonly #heads: Heads;
  readonly #port: AvailabilityPort;
  readonly #isShared: boolean;
  /** Each ends a pause early. */
  readonly #pauses = new Set<() => void>();
  #isFailing = false;
  /** A member who found its store missing would begin another, which the copy could not merge. */
  #isBeingFilled = false;
  #isPolling = false;
  #isClosed = false;

  constructor(heads: Heads, port: AvailabilityPort) {
    this.#heads = heads;
    this.#port = port;
    this.#isShared = heads.database.onHint !== undefined;
  }

  get isReady(): boolean {
    return !this.#isFailing && !this.#isBeingFilled && !this.#isClosed;
  }

  async start(): Promise<void> {
    this.#heads.database.onHint?.((guard) => {
      if (guard.startsWith(COPIED)) this.#isBeingFilled = true;
      else if (!this.#isClosed) this.#heads.refresh(guard).catch((error: unknown) => this.failed(error));
    });
    await this.#check();
    void this.#poll();
  }

  /** Runs a request until the database answers it. @returns its result, or `failed` */
  async persist(request: () => Promise<string | undefined>, isWanted: () => boolean): Promise<string | undefined> {
    while (!this.#isClosed && isWanted()) {
      try {
        if (!this.#isBeingFilled) return await request();
      } catch (error) {
        this.failed(error);
        if (isDamage(error)) break;
      }
      await this.pause(RETRY_MS);
    }
    return 'failed';
  }

  failed(error: unknown): void {
    this.failures += 1;
    // The node reports a damaged record, and the other records can still be served.
    if (this.#isClosed || this.#isFailing || isDamage(error)) return;
    this.#isFailing = true;
    this.#port.onFailure?.(error as Error);
    void this.#poll();
  }

  /** Resolves after a delay, or at {@link close}. @returns whether the keeper still runs */
  pause(delayMs: number): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#pauses.delete(end);
        resolve(!this.#isClosed);
      };
      const cancel = this.#port.clock.after(delayMs, end);
      this.#pauses.add(end);
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#pauses) end();
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    while ((this.#isShared || this.#isFailing) && (await this.pause(this.#isFailing ? RETRY_MS : POLL_MS)))
      await this.#check().catch((error: unknown) => this.failed(error));
    this.#isPolling = false;
  }

  async #check(): Promise<void> {
    const { database } = this.#heads;
    this.#isBeingFilled = this.#isShared && (await isBeingFilled(database));
    if (this.#isBeingFilled) return this.failed(unfinishedCopy());
    await this.#heads.recount();
    await this.#heads.refreshAll();
    if (!this.#isFailing) return;
    // A full disk and a read-only replica still answer reads.
    const [was] = await database.get([PROBE]);
    await database.commit({ guard: PROBE, was, puts: [[PROBE, bytesOf('')]] });
    this.#isFailing = false;
    this.#port.onFailure?.(undefined);
  }
}

function unfinishedCopy(): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message:
      'The import of a directory into this database is unfinished. If the instance with that directory has stopped, start it again.',
  });
}
