/**
 * Circuits across instances. A user's link, standby connections and callers can each reach a different instance. For
 * a reservation that lives elsewhere, this instance acts as one more proxy, so no circuit's bytes enter the database.
 */
import type { Clock } from '../../../../base/clock.ts';
import type { NodeLimits } from '../../../../base/limits.ts';
import { Circuit } from '../../../../network/relay/circuit.ts';
import { KEEPALIVE_MS } from '../../../../network/relay/relay-protocol.ts';
import { circuitToEvict, IDLE_CALL_ROUNDS, MAX_WAITING } from '../../../../network/relay/relay-server.ts';
import { hostPrefix } from '../../../../transport/address/address.ts';
import type { Visitor } from '../../../../transport/transport.ts';
import { forwardDial } from '../../../../transport/ws/ws.ts';
import type { Home } from './registry.ts';

export interface ForwarderPort {
  /** The other instance at which a reservation lives. */
  homeOf(call: string): Promise<Home | undefined>;
  refused(reason: 'forwards-full' | 'half-open' | 'forward-failed', host: string): void;
}

interface Forward {
  readonly hostPrefix: string;
  readonly dialling: AbortController;
  circuit?: Circuit;
}

export class Forwarder {
  readonly #port: ForwarderPort;
  readonly #clock: Clock;
  readonly #limits: NodeLimits;
  /** Oldest first, including those whose home is still being looked up or dialled. */
  readonly #forwards = new Set<Forward>();
  /** Lookups under way. They count as half-open connections, so that dials cannot fill the database's queue. */
  #lookups = 0;
  #cancelSweep: (() => void) | undefined;

  constructor(port: ForwarderPort, clock: Clock, limits: NodeLimits) {
    this.#port = port;
    this.#clock = clock;
    this.#limits = limits;
    this.#sweep();
  }

  get size(): number {
    return this.#forwards.size;
  }

  /** Both ends of each circuit, and all standby connections, of one full instance. */
  get maxSize(): number {
    return 2 * this.#limits.maxCalls + MAX_WAITING * this.#limits.maxCarriedStrangers;
  }

  /** Never rejects. @param secret the message that was read from a standby connection already */
  async forward(call: string, visitor: Visitor, secret?: Uint8Array): Promise<void> {
    const forward: Forward = { hostPrefix: hostPrefix(visitor.remoteHost), dialling: new AbortController() };
    if (!this.#makeRoom(forward.hostPrefix)) return visitor.refuse();
    this.#forwards.add(forward);
    const { signal } = forward.dialling;
    const failed = (): undefined => {
      if (!signal.aborted) this.#port.refused('forward-failed', visitor.remoteHost);
    };
    const home = await this.#lookUp(call, visitor);
    const far = home && (await forwardDial(home, visitor, signal).catch(failed));
    const near = far === undefined || signal.aborted ? undefined : visitor.admit();
    if (far === undefined || near === undefined) {
      this.#forwards.delete(forward);
      far?.terminate();
      return visitor.refuse();
    }
    if (secret !== undefined) far.send(secret);
    forward.circuit = new Circuit(near, far, this.#clock, this.#limits, () => this.#forwards.delete(forward));
  }

  close(): void {
    this.#cancelSweep?.();
    for (const forward of this.#forwards) this.#end(forward);
  }

  async #lookUp(call: string, { remoteHost }: Visitor): Promise<Home | undefined> {
    if (this.#lookups >= this.#limits.maxHalfOpen) {
      this.#port.refused('half-open', remoteHost);
      return undefined;
    }
    this.#lookups += 1;
    const home = await this.#port.homeOf(call).catch(() => undefined);
    this.#lookups -= 1;
    return home;
  }

  #makeRoom(prefix: string): boolean {
    if (this.#forwards.size < this.maxSize) return true;
    const evicted = circuitToEvict([...this.#forwards], prefix);
    this.#port.refused('forwards-full', evicted?.hostPrefix ?? prefix);
    if (evicted !== undefined) this.#end(evicted);
    return evicted !== undefined;
  }

  #end(forward: Forward): void {
    this.#forwards.delete(forward);
    forward.dialling.abort();
    forward.circuit?.terminate();
  }

  /** A home ends its silent circuits itself, unless it is frozen or cut off. */
  #sweep(): void {
    for (const forward of this.#forwards) if (forward.circuit?.wasUsed() === false) this.#end(forward);
    this.#cancelSweep = this.#clock.after(IDLE_CALL_ROUNDS * KEEPALIVE_MS, () => this.#sweep());
  }
}
