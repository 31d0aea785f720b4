/**
 * A pool of connections that makes do with those that the server grants. It opens one at a time, since PostgreSQL
 * counts simultaneous attempts against a role's limit, and may refuse them all.
 */
import type { Client } from 'pg';

/** How long a query waits for a connection. */
const WAIT_MS = 5_000;
const IDLE_MS = 10_000;
/** How long the pool stays small after a refusal (our choice: each attempt is a line in the server's log). */
const SHRUNK_MS = 10_000;

interface Waiter {
  readonly resolve: (client: Client) => void;
  readonly reject: (error: unknown) => void;
  readonly timer: NodeJS.Timeout;
}

export class Pool {
  readonly #connect: () => Promise<Client>;
  readonly #maxSize: number;
  readonly #open = new Set<Client>();
  /** Each with the timer that closes it. The last one is used first, so that spare ones expire. */
  #idle: { readonly client: Client; readonly timer: NodeJS.Timeout }[] = [];
  readonly #waiters = new Set<Waiter>();
  #shrunk = { size: 0, untilMs: 0 };
  #isOpening = false;
  #closedWith: Error | undefined;

  constructor(connect: () => Promise<Client>, maxSize: number) {
    this.#connect = connect;
    this.#maxSize = maxSize;
  }

  get waiting(): number {
    return this.#waiters.size;
  }

  /** Pass the connection to {@link release} or {@link discard}. */
  acquire(): Promise<Client> {
    return new Promise((resolve, reject) => {
      if (this.#closedWith !== undefined) return reject(this.#closedWith);
      const giveUp = (): void => this.#end(waiter).reject(new Error(`no connection was free within ${WAIT_MS} ms`));
      const waiter: Waiter = { resolve, reject, timer: setTimeout(giveUp, WAIT_MS) };
      this.#waiters.add(waiter);
      this.#dispatch();
    });
  }

  release(client: Client): void {
    if (!this.#open.has(client)) return;
    if (this.#open.size > this.#size) return this.discard(client);
    this.#idle.push({ client, timer: setTimeout(() => this.discard(client), IDLE_MS).unref() });
    this.#dispatch();
  }

  discard(client: Client): void {
    if (!this.#open.delete(client)) return;
    clearTimeout(this.#idle.find((one) => one.client === client)?.timer);
    this.#idle = this.#idle.filter((one) => one.client !== client);
    void client.end();
    this.#dispatch();
  }

  /** Gives up a connection for a while, unless it is the last. */
  makeRoom(): void {
    if (this.#open.size < 2) return;
    this.#shrinkTo(this.#open.size - 1);
    const [spare] = this.#idle;
    if (spare !== undefined) this.discard(spare.client);
  }

  close(error: Error): void {
    this.#closedWith = error;
    this.#rejectAll(error);
    for (const client of this.#open) this.discard(client);
  }

  get #size(): number {
    if (this.#closedWith !== undefined) return 0;
    return performance.now() < this.#shrunk.untilMs ? this.#shrunk.size : this.#maxSize;
  }

  #shrinkTo(size: number): void {
    this.#shrunk = { size, untilMs: performance.now() + SHRUNK_MS };
  }

  #dispatch(): void {
    for (const waiter of this.#waiters) {
      const idle = this.#idle.pop();
      if (idle === undefined) break;
      clearTimeout(idle.timer);
      this.#end(waiter).resolve(idle.client);
    }
    if (this.#waiters.size > 0 && !this.#isOpening && this.#open.size < this.#size) void this.#grow();
  }

  async #grow(): Promise<void> {
    this.#isOpening = true;
    try {
      const client = await this.#connect();
      // The next query reports why an idle connection broke.
      client.on('error', () => this.discard(client));
      this.#open.add(client);
      this.release(client);
    } catch (error) {
      // Poolers word their limits differently, so any failure counts. In an outage, the open connections break, too.
      if (this.#open.size > 0) this.#shrinkTo(this.#open.size);
      else this.#rejectAll(error);
    }
    this.#isOpening = false;
    this.#dispatch();
  }

  #rejectAll(error: unknown): void {
    for (const waiter of this.#waiters) this.#end(waiter).reject(error);
  }

  #end(waiter: Waiter): Waiter {
    clearTimeout(waiter.timer);
    this.#waiters.delete(waiter);
    return waiter;
  }
}
