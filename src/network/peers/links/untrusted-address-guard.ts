/**
 * Vets addresses that come from other peers, so that nobody can use this node for request forgery (SSRF) or to flood a
 * victim. The rules for such dials:
 *
 *   - None on private networks (our machine, our home, our company), also not through a name that leads there. The
 *     exceptions are a network on which our user named an address to listen on, to announce or to bootstrap from, or on
 *     which we reached a pal; and an address at which we reached that very peer before.
 *   - On private networks, no URL with a path, except hearsay's own paths for relays and LAN discovery: the HTTP
 *     request could be a command to a printer or a router there.
 *   - No host more than `limits.maxDialsPerHost` times a minute, or ten times for a pal. Otherwise a thousand address
 *     records that name one victim would make us flood it. On hosts that our user named, we count each port by itself,
 *     because many peers may run there.
 *   - A relay or broker that the app names is there for all its users, so each address at it counts as a host.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { PrivateNetwork } from '../../../transport/address/address.ts';
import { isRelayAddress, pathSuffixIn } from '../../../transport/address/relay-and-lan-url-paths.ts';
import type { Vetted } from '../../../transport/links/options.ts';

const WINDOW_MS = 60_000;
/** Naming `localhost` also names the addresses that it resolves to (RFC 6761). */
const LOCALHOST: readonly string[] = ['localhost', '127.0.0.1', '::1'];
/**
 * The size of the cache that maps an address to its private network, if it is on one (our choice). That is about two
 * addresses for each of the 500 address records that a node stores by default.
 */
const MAX_KNOWN = 1_000;
/**
 * The size limit of two tables: the hosts whose recent dials are counted for the rate limit, and the hosts that are
 * trusted because the user named them or a pal was reached there (our choice). That is about ten times as many hosts as
 * one topic's overlay dials in a minute.
 */
const MAX_HOSTS = 1_000;
/**
 * The most dials a minute to one host, at addresses that a pal announced but was never reached at (our choice). The
 * normal back-off between redials allows about as many in its first minute.
 */
const MAX_DIALS_FOR_PAL = 10;

export interface DialGuardOptions {
  readonly clock: Clock;
  readonly maxDialsPerHost: number;
  /** The URLs of the app's bootstrap nodes and brokers. */
  readonly appRelays: readonly string[];
  /** Whether this node may dial peers that are no pals, at addresses that it learned from other peers. */
  readonly discover: boolean;
  /** Whether our user added that peer. */
  isPal(peer: PeerId): boolean;
  /** Whether this node has connected to `peer` at `address` before, in this run or an earlier one. */
  hasWorked(peer: PeerId, address: string): boolean;
}

export class UntrustedAddressGuard {
  readonly #options: DialGuardOptions;
  readonly #networks = new Set<PrivateNetwork>();
  /**
   * Hosts that the user named or at which a pal was reached, least recent first. Many peers may run on such a host, so
   * the rate limit on dials counts each of its ports separately.
   */
  readonly #hosts = new Set<string>();
  /**
   * A cache of the private IP network, such as a home LAN, that each address is on; `undefined` for a public address.
   * Members of a topic send each other's address records all the time, and classifying an address takes longer than the
   * rest of the work on a record.
   */
  readonly #known = new Map<string, PrivateNetwork | undefined>();
  /** Times of the dials in the last minute, by host, least recently dialled first. */
  readonly #dials = new Map<string, number[]>();

  constructor(options: DialGuardOptions) {
    this.#options = options;
  }

  /**
   * Marks the hosts of these addresses as trusted for dialling, along with any private IP network, such as a home LAN,
   * that they are on. Call it with addresses that the user supplied, or at which this node has reached a pal.
   */
  named(addresses: readonly string[]): void {
    for (const address of addresses) {
      const { host } = parseAddress(address);
      const network = privateNetworkOf(host);
      for (const alias of host === 'localhost' ? LOCALHOST : [host]) {
        this.#hosts.delete(alias);
        this.#hosts.add(alias);
      }
      if (network !== undefined) this.#networks.add(network);
    }
    keepNewest(this.#hosts, MAX_HOSTS);
  }

  /** Whether the address leads through a relay or broker that the app names. */
  isAtAppRelay(address: string): boolean {
    return isRelayAddress(address) && this.#options.appRelays.includes(address.slice(0, -pathSuffixIn(address).length));
  }

  /**
   * Whether a stranger's address is public, or on a private IP network that this node trusts, such as that of an
   * address which the user gave. A host name is judged as written, without a DNS lookup.
   */
  allows(address: string): boolean {
    return this.#allowsNetwork(this.#networkOf(address));
  }

  /**
   * Decides whether this node may dial `peer` at an address that was learned from other peers, and not given by the
   * user. If `peer` is a pal, the address may be on any private IP network, such as a home LAN.
   */
  vet(peer: PeerId | undefined, address: string): Vetted {
    const { isPal, hasWorked, discover } = this.#options;
    const { host } = parseAddress(address);
    const isFriend = peer !== undefined && isPal(peer);
    if (isFriend && hasWorked(peer, address)) return { ok: true };
    if (this.isAtAppRelay(address))
      return { ok: isFriend ? this.#take(address, MAX_DIALS_FOR_PAL) : discover && this.#take(address) };
    if (isFriend)
      return isHarmless(address, host) && this.#take(this.#keyOf(address), MAX_DIALS_FOR_PAL)
        ? { ok: true, admits: (ip) => isHarmless(address, ip) }
        : { ok: false };
    // An address at which this peer was reached before stays allowed, even on a private network that is not trusted
    // otherwise. Group members on the same LAN need this, since they are often no pals.
    if (discover && peer !== undefined && hasWorked(peer, address))
      return isHarmless(address, host) && this.#take(this.#keyOf(address))
        ? { ok: true, admits: (ip) => isHarmless(address, ip) }
        : { ok: false };
    return discover && this.take(address)
      ? { ok: true, admits: (ip) => isHarmless(address, ip) && this.takeResolved(ip) }
      : { ok: false };
  }

  /**
   * Whether a stranger's address may be dialled now. If so, this call counts as one dial towards the limit on dials per
   * minute to the hostname or IP address in it.
   */
  take(address: string): boolean {
    const { host } = parseAddress(address);
    return isHarmless(address, host) && this.#allowsHost(host) && this.#take(this.#keyOf(address));
  }

  /**
   * Whether the IP address that a stranger's host name resolved to may be dialled now. A yes counts against the rate
   * limit of that IP address, because a thousand names may lead to one host.
   */
  takeResolved(ip: string): boolean {
    return this.#allowsHost(ip) && (this.#hosts.has(ip) || this.#take(ip));
  }

  #keyOf(address: string): string {
    const { host, port } = parseAddress(address);
    return this.#hosts.has(host) ? `${host} ${port ?? ''}` : host;
  }

  #allowsHost(host: string): boolean {
    return this.#allowsNetwork(privateNetworkOf(host));
  }

  #allowsNetwork(network: PrivateNetwork | undefined): boolean {
    return network === undefined || (network !== 'nowhere' && this.#networks.has(network));
  }

  #networkOf(address: string): PrivateNetwork | undefined {
    if (this.#known.has(address)) return this.#known.get(address);
    const network = privateNetworkOf(parseAddress(address).host);
    this.#known.set(address, network);
    keepNewest(this.#known, MAX_KNOWN);
    return network;
  }

  #take(key: string, max: number = this.#options.maxDialsPerHost): boolean {
    const nowMs = this.#options.clock.now();
    // Dials dated in the future are ignored, or a clock that was set back would block the host for a long time.
    const recent = (this.#dials.get(key) ?? []).filter((atMs) => nowMs - atMs < WINDOW_MS && atMs <= nowMs);
    if (recent.length >= max) return false;
    this.#dials.delete(key);
    this.#dials.set(key, [...recent, nowMs]);
    keepNewest(this.#dials, MAX_HOSTS);
    return true;
  }
}

/**
 * Whether an address is safe from request forgery: its host is public, or its URL has no path other than those that
 * hearsay defines for relays and LAN discovery, such as `/to/<reservation id>`.
 * @param host the address's host, or the IP address that it resolved to
 */
function isHarmless(address: string, host: string): boolean {
  const { url, scheme } = parseAddress(address);
  // An attacker can use a URL's path to make this node send a chosen HTTP request to a private host (request forgery).
  // That is impossible with an `rtc://` or `libp2p://` address, whose path is never sent to the host: it only holds the
  // fingerprint of the listener's certificate, or a libp2p multiaddr.
  if (scheme === 'rtc' || scheme === 'libp2p') return true;
  const path = /^[^:]+:\/\/[^/]*(.*)$/.exec(url)?.[1];
  return path === pathSuffixIn(url) || privateNetworkOf(host) === undefined;
}
