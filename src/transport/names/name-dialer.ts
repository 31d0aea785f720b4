/**
 * Dials the IP addresses of a host name with Happy Eyeballs (RFC 8305), for a transport that opens the sockets. Node's
 * own version gives up each address but the last after 250 ms, which no distant host can meet, and the last may be an
 * IPv6 address on a network without IPv6.
 */
import { isDialable, parseAddress, privateNetworkOf, type Address } from '../address/address.ts';
import { parseIp } from '../address/ip.ts';
import { isNotHearsay } from '../channel/failure-reasons.ts';
import { firstToAnswer } from '../happy-eyeballs.ts';
import { unreachable, type Connection, type DialStep, type Listening } from '../transport.ts';
import type { NameResolver } from './name-resolver.ts';

/** The most IP addresses of one host name to dial (our choice: attempts start 250 ms apart). */
const MAX_IPS = 8;

/** The arguments of `Transport.dial`. */
export interface NameDial {
  readonly at: Address;
  readonly signal: AbortSignal;
  readonly admits?: ((ip: string) => boolean) | undefined;
  readonly onStep?: ((step: DialStep) => void) | undefined;
}

export class NameDialer {
  readonly #resolver: NameResolver;
  readonly #interfaceIps: () => readonly string[];
  readonly #listening = new Set<Address>();

  /** @param interfaceIps lists the IP addresses of this computer */
  constructor(resolver: NameResolver, interfaceIps: () => readonly string[]) {
    this.#resolver = resolver;
    this.#interfaceIps = interfaceIps;
  }

  /** Notes a listener of the transport, until the result is closed. */
  track(listening: Listening): Listening {
    const at = parseAddress(listening.address);
    this.#listening.add(at);
    const close = (): Promise<void> => {
      this.#listening.delete(at);
      return listening.close();
    };
    return { ...listening, close };
  }

  /** @param connect opens a socket to one IP address */
  async dial(
    { at, signal, admits, onStep }: NameDial,
    connect: (ip: string, signal: AbortSignal) => Promise<Connection>,
  ): Promise<Connection> {
    if (parseIp(at.host) !== undefined) return connect(at.host, signal);
    onStep?.('resolving');
    // Only an address from another peer comes with `admits`.
    const found = await this.#resolver
      .resolve(at.host, signal, admits === undefined)
      .catch((cause: unknown) => Promise.reject(unreachable(at.url, cause)));
    onStep?.('connecting');
    const admitted = alternating(found.filter((ip) => admits?.(ip) ?? true));
    if (admitted.length === 0) throw unreachable(at.url, notAdmitted(at.host));
    // The system sorts this computer's address first, where a replica of a service would only ever dial itself.
    const own = admitted.length > 1 ? this.#ownIps(at) : [];
    const ordered = admitted.toSorted((a, b) => Number(own.includes(a)) - Number(own.includes(b)));
    const won = new AbortController();
    const either = AbortSignal.any([signal, won.signal]);
    const attempt = async (ip: string): Promise<Connection> => {
      const connection = await connect(ip, either);
      won.abort();
      return connection;
    };
    return firstToAnswer(ordered.slice(0, MAX_IPS), attempt).catch(({ errors }: AggregateError) => {
      throw errors.find(isNotHearsay) ?? errors.at(-1);
    });
  }

  /** Implements `Transport.replicasOf`. */
  replicasOf(address: string, signal: AbortSignal): Promise<readonly string[]> | undefined {
    const at = parseAddress(address);
    const mayBeShared = at.scheme === 'ws' && at.peer === undefined && parseIp(at.host) === undefined;
    if (!mayBeShared || this.#listenersFor(at).length === 0) return undefined;
    return this.#resolver.resolve(at.host, signal, true).then((found) => {
      const own = this.#ownIps(at);
      // One family is enough, and all replicas must choose the same.
      const [self] = found.filter((ip) => own.includes(ip)).sort((a, b) => Number(isIpv6(a)) - Number(isIpv6(b)));
      if (self === undefined) return [];
      // The node will trust the network of each result, so an answer must not lead it into another private one.
      const isAlike = (ip: string): boolean =>
        isIpv6(ip) === isIpv6(self) && privateNetworkOf(ip) === privateNetworkOf(self);
      const others = found.filter((ip) => isAlike(ip) && !own.includes(ip));
      return others.map((ip) => withHost(at, ip)).sort();
    });
  }

  #listenersFor({ scheme, port }: Address): readonly Address[] {
    return [...this.#listening].filter((own) => own.scheme === scheme && own.port === port);
  }

  /** The IP addresses at which a dial of this port would reach the transport itself. */
  #ownIps(at: Address): readonly string[] {
    return this.#listenersFor(at).flatMap((own) =>
      isDialable(own) && parseIp(own.host) !== undefined ? own.host : this.#interfaceIps(),
    );
  }
}

function isIpv6(ip: string): boolean {
  return ip.includes(':');
}

function withHost({ url }: Address, ip: string): string {
  const changed = new URL(url);
  changed.hostname = isIpv6(ip) ? `[${ip}]` : ip;
  return parseAddress(changed.href).url;
}

/** Interleaves IPv4 and IPv6 addresses, because one family may not work here at all. */
function alternating(found: readonly string[]): readonly string[] {
  const isLikeFirst = (ip: string): boolean => isIpv6(ip) === isIpv6(found[0] ?? '');
  const ones = found.filter(isLikeFirst);
  const others = found.filter((ip) => !isLikeFirst(ip));
  return ones.flatMap((one, i) => [one, ...others.slice(i, i + 1)]).concat(others.slice(ones.length));
}

function notAdmitted(hostname: string): Error {
  return Object.assign(
    new Error(`${hostname} resolves only to addresses that we do not dial on the word of another peer`),
    { code: 'ENOTFOUND' },
  );
}
