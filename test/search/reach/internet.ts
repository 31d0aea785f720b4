/**
 * An IP network with names, NATs, firewalls and partitions. It takes the place of sockets and DNS, and of nothing above
 * them.
 */
import { parseAddress, type Address } from '../../../src/transport/address/address.ts';
import { pathSuffixIn } from '../../../src/transport/address/url-paths.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import {
  bindFailed,
  unlessAborted,
  unreachable,
  type Connection,
  type Listening,
  type Transport,
} from '../../../src/transport/transport.ts';
import { machine } from '../machine/machine.ts';
import { SystemResolver } from './system-resolver.ts';
import type { Host } from './host.ts';

/** How long a dial waits for a packet that was dropped. */
const SILENCE_MS = 5_000;

/** The sockets of one process. `end` resets them, as the system does when the process dies. */
export type Sockets = Transport & { end(): void };

interface Process {
  readonly host: Host;
  readonly connections: Set<Connection>;
  readonly listenings: Set<Listening>;
  isAlive: boolean;
}

export class Internet {
  readonly hosts: Host[] = [];
  /** Sees the IP address of each dial. */
  onDial: (from: Host, ip: string) => void = () => undefined;
  /** Sees a node occupy all of its process's threads for lookups. */
  onStarved: (host: Host) => void = () => undefined;
  readonly #memory: MemoryNetwork;
  readonly #latencyMs: number;
  /** The IP address to which each open port is bound, by `<host's index>:<port>`. */
  readonly #bound = new Map<string, string>();
  /** Deliveries that a stall or a partition holds back, as TCP repeats a lost packet. Oldest first. */
  #held: (() => void)[] = [];
  #lastPort = 40_000;

  constructor(latencyMs: number) {
    this.#latencyMs = latencyMs;
    const schedule = (run: () => void): void => void machine.time.after(latencyMs, 0, () => machine.guarded(run));
    this.#memory = new MemoryNetwork({ schedule });
  }

  /** Delivers what can pass, after the end of a stall or a partition. */
  resume(): void {
    for (const deliver of this.#held.splice(0)) machine.guarded(deliver);
  }

  /** Gives the router of a site a new public IP address. Its hosts get no sign of that. */
  renumber(site: number): void {
    for (const host of this.hosts) if (host.plan.site === site) host.routerMoves += 1;
  }

  socketsOf(host: Host): Sockets {
    const process: Process = { host, connections: new Set(), listenings: new Set(), isAlive: true };
    const { names } = new SystemResolver(host, this.hosts, () => this.onStarved(host));
    return {
      schemes: ['ws', 'wss'],
      listen: async (...given) => names.track(await this.#listen(process, ...given)),
      dial: (address, signal, admits, onStep) => {
        const at = parseAddress(address);
        return names.dial({ at, signal, admits, onStep }, (ip, either) => this.#dial(process, at, ip, either));
      },
      replicasOf: (...given) => names.replicasOf(...given),
      end: () => {
        process.isAlive = false;
        for (const listening of process.listenings) void listening.close();
        for (const connection of process.connections) connection.terminate();
      },
    };
  }

  async #listen(process: Process, ...[address, take, visit]: Parameters<Transport['listen']>): Promise<Listening> {
    const at = parseAddress(address);
    const port = at.port || (this.#lastPort += 1);
    const key = `${process.host.index}:${port}`;
    if (!process.isAlive || this.#bound.has(key)) throw bindFailed(address, port);
    this.#bound.set(key, at.host);
    const adopt = (connection: Connection): Connection => {
      const { ip, from } = this.#callerOf(connection.remoteHost);
      return this.#adopt(process, connection, from, ip);
    };
    const inner = await this.#memory.transport('server').listen(
      `memory://h${key}`,
      (connection) => take(adopt(connection)),
      (visitor) => {
        const admit = (): Connection | undefined => {
          const connection = visitor.admit();
          return connection && adopt(connection);
        };
        visit?.({ ...visitor, remoteHost: this.#callerOf(visitor.remoteHost).ip, admit });
      },
    );
    const close = async (): Promise<void> => {
      if (!process.listenings.delete(listening)) return;
      this.#bound.delete(key);
      await inner.close();
    };
    const listening = { address: at.url.replace(/:0$/, `:${port}`), close };
    process.listenings.add(listening);
    return listening;
  }

  async #dial(process: Process, { url, port }: Address, ip: string, signal: AbortSignal): Promise<Connection> {
    const { host } = process;
    if (!process.isAlive) throw unreachable(url);
    if (ip.includes(':') && host.plan.kind !== 'ipv6') throw unreachable(url);
    this.onDial(host, ip);
    if (url.includes('/to/')) host.circuits += 1;
    const to = this.#route(host, ip);
    // TCP and the HTTP upgrade take two round trips, of which the memory transport has the last half.
    const waitMs = to === undefined ? SILENCE_MS : 3 * this.#latencyMs;
    await unlessAborted(new Promise((done) => setTimeout(done, waitMs)), url, signal);
    const bound = this.#bound.get(`${to?.index}:${port}`);
    const isOpen = bound === '::' || bound === ip || (bound === '0.0.0.0' && !ip.includes(':'));
    if (to === undefined || !process.isAlive || !isOpen) throw unreachable(url);
    const connection = await this.#memory
      .transport(`${host.seenBy(to, ip)} ${host.index}`)
      .dial(`memory://h${to.index}:${port}${pathSuffixIn(url)}`, signal);
    return this.#adopt(process, connection, to, ip);
  }

  /** The memory transport carries the caller's index beside its IP address. */
  #callerOf(remoteHost: string): { readonly ip: string; readonly from: Host } {
    const [ip = '', index] = remoteHost.split(' ');
    return { ip, from: this.hosts[Number(index)]! };
  }

  /** Makes one end of a connection obey stalls, partitions, new IP addresses and the death of its process. */
  #adopt(process: Process, connection: Connection, remote: Host, remoteHost: string): Connection {
    const { host, connections } = process;
    const listen = connection.listen.bind(connection);
    const send = connection.send.bind(connection);
    const terminate = connection.terminate.bind(connection);
    let isTerminated = false;
    const path = (): number => host.pathTo(remote) + remote.pathTo(host);
    const firstPath = path();
    const arrive = (run: () => void): void => {
      // Not even a reset arrives, which is the slowest case to notice.
      if (!isTerminated && path() !== firstPath) return;
      if (!isTerminated && (host.isStalled || host.side !== remote.side)) this.#held.push(() => arrive(run));
      else if (process.isAlive) run();
    };
    let reportClose = (): void => undefined;
    connection.send = (message) => {
      host.sentBytes += message.length;
      send(message);
    };
    connection.terminate = () => {
      isTerminated = true;
      terminate();
      // The other end may have closed already, and the partition holds that back.
      setTimeout(() => arrive(reportClose), this.#latencyMs);
    };
    connection.listen = (listener) => {
      const close = (reason: string): void => void (connections.delete(connection) && listener.onClose(reason));
      reportClose = () => close('terminated');
      listen({
        onMessage: (message) => arrive(() => connections.has(connection) && listener.onMessage(message)),
        onClose: (reason) => arrive(() => close(reason)),
        ...(listener.onSent && { onSent: () => void (process.isAlive && listener.onSent?.()) }),
      });
    };
    connections.add(connection);
    if (!process.isAlive) connection.terminate();
    return Object.assign(connection, { remoteHost });
  }

  /** The host at which a packet arrives. */
  #route(from: Host, ip: string): Host | undefined {
    if (ip === '127.0.0.1' || from.ips.includes(ip)) return from;
    const isOpen = ({ plan, side }: Host): boolean =>
      side === from.side && (plan.kind === 'public' || plan.site === from.plan.site);
    return this.hosts.find((to) => isOpen(to) && to.ips.includes(ip));
  }
}
