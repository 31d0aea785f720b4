/** Joins a relay server to the other instances on its database: runs the registry's rounds, and bounds its waits. */
import { setTimeout as sleep } from 'node:timers/promises';
import { processClock } from '../../../../base/clock.ts';
import type { NodeLimits } from '../../../../base/limits.ts';
import type { RelayCluster } from '../../../../network/relay/relay-server.ts';
import type { Visitor } from '../../../../transport/transport.ts';
import { repeat } from '../repeat.ts';
import { Forwarder, type ForwarderPort } from './forwarder.ts';
import type { Registry } from './registry.ts';

const ROUND_MS = 5_000;
/** After this, a reservation is granted without its record: a refused client would stay away for half an hour. */
const CLAIM_TIMEOUT_MS = 2_000;
/** The most presence queries that wait for the database (our choice). The callers of further ones dial instead. */
export const MAX_PENDING_QUERIES = 64;

export class Cluster implements RelayCluster {
  readonly registry: Registry;
  readonly forwarder: Forwarder;
  readonly #closed = new AbortController();
  #pendingQueries = 0;

  constructor(registry: Registry, limits: NodeLimits, refused: ForwarderPort['refused']) {
    this.registry = registry;
    this.forwarder = new Forwarder({ homeOf: (call) => registry.homeOf(call), refused }, processClock, limits);
  }

  /** Resolves once the other instances can find this one. */
  async join(): Promise<void> {
    await this.registry.round();
    // The keeper reports a database that fails, and the next round makes up for this one.
    void repeat(ROUND_MS, this.#closed.signal, () => this.registry.round().catch(() => undefined));
  }

  claim(call: string): Promise<boolean> {
    return Promise.race([this.registry.claim(call).catch(() => true), sleep(CLAIM_TIMEOUT_MS, true, { ref: false })]);
  }

  forward(call: string, visitor: Visitor, secret?: Uint8Array): void {
    if (this.#closed.signal.aborted) visitor.refuse();
    else void this.forwarder.forward(call, visitor, secret);
  }

  async elsewhere(calls: readonly string[]): Promise<readonly string[]> {
    if (calls.length === 0 || this.#pendingQueries >= MAX_PENDING_QUERIES) return calls;
    this.#pendingQueries += 1;
    const found = await this.registry.elsewhere(calls).catch(() => calls);
    this.#pendingQueries -= 1;
    return found;
  }

  async leave(): Promise<void> {
    this.#closed.abort();
    this.forwarder.close();
    // If this fails, the others find that the heartbeat has stopped.
    await this.registry.leave().catch(() => undefined);
  }
}
