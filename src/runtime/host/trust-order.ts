/**
 * Keeps the apps' calls and the changes of the friend graph in the program's order, whether or not it awaits them.
 * Each has its own event queue, so one waits for the other:
 *
 * 1. The pals agent waits until the apps' earlier calls are handled, written and sent.
 * 2. It applies the change.
 * 3. The apps go on with their later events.
 *
 * No step waits for a handler's promise, since that handler may be waiting for the change.
 */
import type { AgentRunner } from './agent/agent-runner.ts';

export interface TrustOrderPort {
  /** The runners of the agents that gossip. */
  apps(): readonly AgentRunner[];
  /** Makes the pals agent's later events wait for `wait`. */
  holdPals(wait: () => Promise<void>): void;
  afterTurn(done: () => void): void;
}

export class TrustOrder {
  readonly #port: TrustOrderPort;
  /** Resolves once all changes so far have applied or failed. */
  #settled: Promise<void> = Promise.resolve();

  constructor(port: TrustOrderPort) {
    this.#port = port;
  }

  /** @param change pokes the pals agent at once, and waits for no later event of it */
  apply(change: () => Promise<void>): Promise<void> {
    const earlier = this.#settled;
    const apps = this.#port.apps();
    const busy = apps.filter((app) => app.hasUnsent && !app.barriers.isCovered);
    const flushes = busy.flatMap((app) => app.flushOfCalls() ?? []);
    if (busy.length > 0) this.#port.holdPals(() => earlier.then(() => this.#send(busy, flushes)));
    const changed = change();
    this.#settled = Promise.allSettled([earlier, changed]).then(() => undefined);
    for (const app of apps) app.barriers.awaitChange(this.#settled);
    return changed;
  }

  async #send(apps: readonly AgentRunner[], flushes: readonly (() => boolean)[]): Promise<void> {
    let left = flushes;
    do {
      left = left.filter((flush) => flush());
      await Promise.all(apps.map((app) => app.written()));
      await new Promise<void>((done) => this.#port.afterTurn(done));
    } while (left.length > 0);
  }
}
