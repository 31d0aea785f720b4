/** The system's resolver of each process, under the product's own code for names. */
import type { Clock } from '../../../src/base/clock.ts';
import { NameDialer } from '../../../src/transport/names/name-dialer.ts';
import { NameResolver } from '../../../src/transport/names/name-resolver.ts';
import { machine } from '../machine/machine.ts';
import type { Host } from './host.ts';

/** Two attempts of 5 s each, as in resolv.conf(5). */
const TIMEOUT_MS = 10_000;
/** Node runs this many lookups at a time, for hearsay and the app together. */
const THREADS = 2;

export class SystemResolver {
  readonly names: NameDialer;
  readonly #host: Host;
  readonly #all: readonly Host[];
  readonly #silentUntilMs: number;
  readonly #onStarved: () => void;
  #running = 0;
  #lookups = 0;

  /** @param all the hosts of the network */
  constructor(host: Host, all: readonly Host[], onStarved: () => void) {
    this.#onStarved = onStarved;
    this.#host = host;
    this.#all = all;
    this.#silentUntilMs = machine.time.nowMs + (host.plan.resolver?.silentMs ?? 0);
    const clock: Clock = machine.time.clockOf(host.index + 1);
    this.names = new NameDialer(new NameResolver((name) => this.#lookUp(name), clock), () => host.ips);
  }

  async #lookUp(name: string): Promise<readonly string[]> {
    const { plan, ips: own } = this.#host;
    const isSilent = machine.time.nowMs < this.#silentUntilMs;
    const delayMs = isSilent ? TIMEOUT_MS : plan.resolver?.delayMs;
    if (delayMs !== undefined) await this.#occupyThread(delayMs);
    const ips = this.#all.flatMap((host) => (host.plan.dns === name ? host.ips.slice(0, 1) : []));
    if (isSilent || ips.length === 0)
      throw Object.assign(new Error(name), { code: isSilent ? 'EAI_AGAIN' : 'ENOTFOUND' });
    // The server rotates its answers, and the system then sorts the computer's own address first (RFC 6724).
    this.#lookups += 1;
    const turn = (this.#host.index + this.#lookups) % ips.length;
    const rotated = [...ips.slice(turn), ...ips.slice(0, turn)];
    return rotated.sort((a, b) => Number(own.includes(b)) - Number(own.includes(a)));
  }

  async #occupyThread(ms: number): Promise<void> {
    this.#running += 1;
    if (this.#running >= THREADS) this.#onStarved();
    await new Promise((done) => setTimeout(done, ms));
    this.#running -= 1;
  }
}
