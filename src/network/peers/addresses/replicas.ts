/**
 * Links the replicas of a service that all bootstrap from the service's name. A dial of the name gives one link, which
 * would leave them in pairs. So each replica also keeps links to the first few others that answer. All use one order,
 * and so share bootstrap nodes, whichever of them run. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import { backoff } from '../../../base/util/backoff.ts';
import type { Transport } from '../../../transport/transport.ts';
import type { NodeEvents } from '../node-events.ts';

/** The working replicas to keep links to (our choice: two may restart at once). */
export const LINKED_REPLICAS = 3;
/** The most replicas of one name that are dialled, with those that do not answer (our choice). */
export const MAX_DIALLED_REPLICAS = 64;
/** The pause between two lookups. It starts short, since a name may list a new replica only once that is ready. */
export const LOOKUP_PAUSE_MS = { first: 2_000, max: 60_000 } as const;

export interface ReplicasOptions {
  readonly clock: Clock;
  readonly config: { readonly bootstrap: readonly string[] };
  readonly events: Pick<NodeEvents, 'stream'>;
}

export interface ReplicasPort {
  /** Keeps links to the nodes at these addresses, until the result is called. */
  contact(addresses: readonly string[]): () => void;
}

interface Service {
  /** The calls of `follow` that have not ended. */
  readonly holders: Set<symbol>;
  /** The other replicas, by the last answer. */
  listed: readonly string[];
  readonly contacts: Map<string, { hasFailed: boolean; readonly release: () => void }>;
  readonly abort: AbortController;
  cancelTimer(): void;
}

export class Replicas {
  readonly #clock: Clock;
  readonly #transports: readonly Transport[];
  readonly #port: ReplicasPort;
  /** By bootstrap address, so the app's options bound it. */
  readonly #services = new Map<string, Service>();
  #isClosed = false;

  /** Call it once the transports listen. */
  constructor({ clock, config, events }: ReplicasOptions, transports: readonly Transport[], port: ReplicasPort) {
    this.#clock = clock;
    this.#transports = transports;
    this.#port = port;
    events.stream.subscribe((event) => {
      if (event.type === 'bootstrapped' || event.type === 'dial-failed')
        this.#dialled(event.address, event.type === 'dial-failed');
    });
    for (const address of config.bootstrap) this.follow(address);
  }

  /** Follows the replicas behind a bootstrap address, if this node is one. The result ends that. */
  follow(address: string): () => void {
    const service = this.#services.get(address) ?? newService();
    this.#services.set(address, service);
    const holder = Symbol(address);
    if (service.holders.add(holder).size === 1 && !this.#isClosed) void this.#lookUp(address, service, 0);
    return () => {
      if (service.holders.delete(holder) && service.holders.size === 0) this.#end(address, service);
    };
  }

  #dialled(address: string, hasFailed: boolean): void {
    for (const service of this.#services.values()) {
      const contact = service.contacts.get(address);
      if (contact === undefined) continue;
      contact.hasFailed = hasFailed;
      this.#choose(service);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const [address, service] of this.#services) this.#end(address, service);
  }

  async #lookUp(address: string, service: Service, count: number): Promise<void> {
    const { signal } = service.abort;
    const [answer] = this.#transports.flatMap((transport) => transport.replicasOf?.(address, signal) ?? []);
    if (answer === undefined) return;
    const listed = await answer.catch(() => service.listed);
    if (signal.aborted) return;
    service.listed = listed.slice(0, MAX_DIALLED_REPLICAS);
    this.#choose(service);
    const pauseMs = backoff(LOOKUP_PAUSE_MS.first, count, LOOKUP_PAUSE_MS.max);
    service.cancelTimer = this.#clock.after(pauseMs, () => void this.#lookUp(address, service, count + 1));
  }

  #choose({ listed, contacts }: Service): void {
    const hopeful = listed.filter((address) => contacts.get(address)?.hasFailed !== true);
    const last = hopeful[LINKED_REPLICAS - 1];
    const chosen = last === undefined ? listed : listed.slice(0, listed.indexOf(last) + 1);
    for (const [address, { release }] of contacts) if (!chosen.includes(address) && contacts.delete(address)) release();
    for (const address of chosen)
      if (!contacts.has(address)) contacts.set(address, { hasFailed: false, release: this.#port.contact([address]) });
  }

  #end(address: string, service: Service): void {
    this.#services.delete(address);
    service.abort.abort();
    service.cancelTimer();
    service.listed = [];
    this.#choose(service);
  }
}

function newService(): Service {
  return {
    holders: new Set(),
    listed: [],
    contacts: new Map(),
    abort: new AbortController(),
    cancelTimer: () => undefined,
  };
}
