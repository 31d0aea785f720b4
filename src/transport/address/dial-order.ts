/** Orders a peer's addresses for dialling, by how likely they are to be reachable from this node's networks. */
import { needsLocalNetworkPermission, pageHost } from '#platform';
import { parseAddress, privateNetworkOf } from './address.ts';

/**
 * Splits addresses into public or same-network ones (`near`) and those on other private networks (`far`). Most nodes
 * announce their LAN address first, which is unreachable from any other LAN.
 * @param ours hosts in this node's own networks
 */
export function splitByLikelihood(
  addresses: readonly string[],
  ours: readonly string[],
): readonly [near: readonly string[], far: readonly string[]] {
  const networks = new Set([undefined, ...ours.map(networkOf)]);
  const isNear = (address: string): boolean => networks.has(networkOf(parseAddress(address).host));
  return [addresses.filter(isNear), addresses.filter((address) => !isNear(address))];
}

/** The private network of a host. Home networks in 192.168/16 are told apart by their /24. */
function networkOf(host: string): string | undefined {
  const network = privateNetworkOf(host);
  return network === '192.168/16' ? host.slice(0, host.lastIndexOf('.')) : network;
}

/**
 * In a browser, leaves out addresses that would trigger a local-network permission prompt, if other addresses remain.
 * For background dials: the peer may just be offline, which does not justify a prompt.
 */
export async function withoutPermissionPrompt(addresses: readonly string[]): Promise<readonly string[]> {
  const page = pageHost();
  if (page === undefined) return addresses;
  const [near, far] = splitByLikelihood(addresses, [page]);
  return near.length > 0 && far.length > 0 && (await needsLocalNetworkPermission()) ? near : addresses;
}
