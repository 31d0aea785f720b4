/** Expands wildcard listening addresses into the interface addresses that others can dial. I/O adapter. */
import { localHosts } from '#platform';
import { hostPrefix, isDialable, parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';

/** The most IPv4 addresses to announce (our choice: a record holds eight addresses, and two may be relay addresses). */
const MAX_IPV4_HOSTS = 4;
/** The most IPv6 addresses to announce: one global, and one for the LAN. */
const MAX_IPV6_HOSTS = 2;

/**
 * The dialable forms of a listening address. `0.0.0.0` expands to this computer's IPv4 address in each network, and
 * `::` to its addresses of both families.
 */
export function localAddresses(listening: string): readonly string[] {
  const { url, host, port } = parseAddress(listening);
  if (isDialable(parseAddress(url)) || port === 0) return [url];
  const others = localHosts().filter((each) => !['link-local', 'nowhere'].includes(privateNetworkOf(each) ?? ''));
  const ipv4 = others.filter((each) => !isIpv6(each)).slice(0, MAX_IPV4_HOSTS);
  // A computer has several addresses in each IPv6 network, and one is enough.
  const prefixes = others.map(hostPrefix);
  const ipv6 = isIpv6(host) ? others.filter((each, i) => isIpv6(each) && prefixes.indexOf(prefixes[i]!) === i) : [];
  return [...ipv4, ...ipv6.slice(0, MAX_IPV6_HOSTS), '127.0.0.1'].map((each) => {
    const at = new URL(url);
    at.hostname = isIpv6(each) ? `[${each}]` : each;
    return parseAddress(at.href).url;
  });
}

/** Drops each `0.0.0.0` whose port is also to be opened at `[::]`, which is dual-stack. */
export function withoutRedundantIpv4(listen: readonly string[]): readonly string[] {
  const parsed = listen.map((address) => parseAddress(address));
  return listen.filter((_, i) => {
    const { host, port, scheme } = parsed[i]!;
    const isTwin = (other: (typeof parsed)[number]): boolean =>
      other.host === '::' && other.port === port && other.scheme === scheme;
    return host !== '0.0.0.0' || port === 0 || !parsed.some(isTwin);
  });
}

function isIpv6(host: string): boolean {
  return host.includes(':');
}
