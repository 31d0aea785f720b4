/** Identifies the caller behind reverse proxies, and bounds the sockets of each caller's address range. */
import { hostPrefix, privateNetworkOf } from '../address/address.ts';
import { isInRange, parseIp, parseIpRange, type IpRange } from '../address/ip.ts';
import type { WsTransportOptions } from './options.ts';

/** The request headers that reverse proxies and tunnels add, and that no node or browser sends. */
const PROXY_HEADER = /^(x-forwarded-.*|(hearsay-)?forwarded|via|x-real-ip)$/;

export class Callers {
  readonly #proxies: readonly IpRange[];
  readonly #hasEdgeProxy: boolean;
  readonly #maxSockets: number;
  /** Open sockets by address range. */
  readonly #sockets = new Map<string, number>();

  constructor({ proxies = [], hasEdgeProxy = false, maxSocketsPerAddress = Infinity }: WsTransportOptions) {
    this.#proxies = proxies.flatMap((text) => parseIpRange(text) ?? []);
    this.#hasEdgeProxy = hasEdgeProxy;
    this.#maxSockets = maxSocketsPerAddress;
  }

  /** The caller's IP address. Callers can forge `X-Forwarded-For`, so only entries from trusted proxies count. */
  hostOf(socketHost: string, forwardedFor: string): string {
    // A caller who goes round the listed proxies has no edge before it.
    const mayBeEdge = this.#hasEdgeProxy && this.#isProxy(socketHost);
    let caller = socketHost;
    for (const named of forwardedFor.split(',').reverse()) {
      // Some proxies append the caller's port.
      const host = named.trim().replace(/^(?:\[(.*)\]|([\d.]+))(?::\d+)?$/, '$1$2');
      const isListed = this.#isProxy(caller);
      if (!(isListed || mayBeEdge) || parseIp(host) === undefined) break;
      caller = host;
      if (!isListed) break;
    }
    return caller;
  }

  /**
   * Whether a request has come through a proxy, so that its socket's address says nothing about the caller. A caller
   * that forges a header only harms itself.
   * @param announced the hosts of the option `announce`. A proxy on this computer that serves one may add no header
   */
  isProxied(socketHost: string, headers: object, announced: Iterable<string>): boolean {
    if (this.#isProxy(socketHost) || Object.keys(headers).some((name) => PROXY_HEADER.test(name))) return true;
    const isPublic = (host: string): boolean => privateNetworkOf(host) === undefined;
    return privateNetworkOf(socketHost) === 'loopback' && [...announced].some(isPublic);
  }

  /** Counts a socket of `host`, and returns its release, or `undefined` at the limit. An anonymous proxy has none. */
  admit(host: string): (() => void) | undefined {
    const prefix = hostPrefix(host);
    const count = this.#sockets.get(prefix) ?? 0;
    if (count >= this.#maxSockets && !this.#isProxy(host)) return undefined;
    this.#sockets.set(prefix, count + 1);
    return () => {
      const left = this.#sockets.get(prefix)! - 1;
      if (left === 0) this.#sockets.delete(prefix);
      else this.#sockets.set(prefix, left);
    };
  }

  #isProxy(host: string): boolean {
    // Node appends the zone to a link-local IPv6 address.
    const ip = parseIp(host.replace(/%.*/, ''));
    return ip !== undefined && this.#proxies.some((range) => isInRange(ip, range.ip, range.bits));
  }
}
