/** Sends the due pushes of one service. An instance claims each in the database, so only one sends it. I/O adapter. */
import type { Clock } from '../../../../../base/clock.ts';
import { Alarm } from '../../../../../base/util/alarm.ts';
import type { PushTarget } from '../../../push-wire.ts';
import { POLL_MS } from '../availability.ts';
import { answered, claimed, dueMsOf } from './push-rules.ts';
import type { PushResult } from './push-sender.ts';
import type { Queued, Registrations } from './registrations.ts';

export interface PushQueuePort {
  readonly clock: Clock;
  readonly registrations: Registrations;
  /** Whether other instances may leave pushes behind, so that the queue must poll. */
  readonly isShared: boolean;
  readonly closed: AbortSignal;
  send(target: PushTarget): Promise<PushResult>;
  failed(error: unknown): void;
}

/** The open requests of one instance to one service (our choice: 300 pushes a second at a round trip of 100 ms). */
export const MAX_SENDING = 32;
const NEXT_PAGE_MS = 1_000;

export class PushQueue {
  readonly #service: string;
  readonly #port: PushQueuePort;
  readonly #alarm: Alarm;
  /** At most one page of the index. */
  #due: Queued[] = [];
  #workers = 0;
  #isReading = false;
  /** The index may have entries that neither `#due` nor the alarm covers. */
  #isStale = false;

  constructor(service: string, port: PushQueuePort) {
    this.#service = service;
    this.#port = port;
    this.#alarm = new Alarm(port.clock, () => {
      this.#isStale = true;
      void this.#refill();
    });
  }

  get sending(): number {
    return this.#workers;
  }

  wakeAt(atMs: number): void {
    this.#alarm.set(atMs);
  }

  close(): void {
    this.#alarm.stop();
  }

  async #refill(): Promise<void> {
    const { clock, registrations, isShared, closed } = this.#port;
    if (!this.#isStale || this.#isReading || this.#due.length > 0 || closed.aborted) return;
    this.#isStale = false;
    this.#isReading = true;
    const page = await registrations.queued(this.#service).catch((error: unknown) => this.#failed(error));
    this.#isReading = false;
    const nowMs = clock.now();
    this.#due = page?.filter(({ dueMs }) => dueMs <= nowMs) ?? [];
    // A page that is due to its end may be followed by another.
    const nextMs = page?.[this.#due.length]?.dueMs ?? (this.#due.length > 0 ? nowMs + NEXT_PAGE_MS : Infinity);
    this.wakeAt(Math.min(nextMs, isShared ? nowMs + POLL_MS : Infinity));
    for (let count = Math.min(this.#due.length, MAX_SENDING - this.#workers); count > 0; count -= 1) void this.#work();
    void this.#refill();
  }

  async #work(): Promise<void> {
    this.#workers += 1;
    for (let next = this.#due.shift(); next !== undefined && !this.#port.closed.aborted; next = this.#due.shift())
      await this.#send(next).catch((error: unknown) => this.#failed(error));
    this.#workers -= 1;
    await this.#refill();
  }

  async #send({ device, key }: Queued): Promise<void> {
    const { clock, registrations, closed } = this.#port;
    const { before, after: claim } = await registrations.update(device, (was) => claimed(was, clock.now()), key);
    if (claim === undefined || claim === before || closed.aborted) return;
    const result = await this.#port.send(claim.target);
    const { after } = await registrations.update(device, (was) => answered(was, claim, result, clock.now()));
    this.wakeAt(dueMsOf(after));
  }

  #failed(error: unknown): undefined {
    this.#port.failed(error);
    this.wakeAt(this.#port.clock.now() + POLL_MS);
  }
}
