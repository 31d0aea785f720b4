/** Where others in the same networks can dial an address that we listen on. Shell. */
import { localHosts } from '#platform';
import { hostPrefix, isDialable, parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import { isRelayAddress } from '../../../transport/address/relay-address.ts';

/** Our choice: a record has room for eight addresses, two of which may be doors at carriers. */
const MAX_IPV4_HOSTS = 4;
/** One for the world, and one for the network at home. */
const MAX_IPV6_HOSTS = 2;

/** `0.0.0.0` and `::` stand for this computer's address in each of its networks. The latter has both kinds. */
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

/**
 * Whether only our own network may reach us at this address: routers at home let nobody else in at IPv6 addresses, and
 * do not say so.
 * @param named addresses that our user chose
 */
export function mayBeFirewalled(address: string, named: readonly string[]): boolean {
  return isIpv6(parseAddress(address).host) && !isRelayAddress(address) && !named.includes(address);
}

/** Drops each `0.0.0.0` whose port is also to be opened at `[::]`, which serves both kinds. */
export function withoutRedundantIpv4(listen: readonly string[]): readonly string[] {
  const places = listen.map((address) => parseAddress(address));
  return listen.filter((_, i) => {
    const { host, port, scheme } = places[i]!;
    const isTwin = (other: (typeof places)[number]): boolean =>
      other.host === '::' && other.port === port && other.scheme === scheme;
    return host !== '0.0.0.0' || port === 0 || !places.some(isTwin);
  });
}

function isIpv6(host: string): boolean {
  return host.includes(':');
}
