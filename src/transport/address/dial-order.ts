/** Which addresses of a peer are worth a dial from here. */
import { needsLocalNetworkPermission, pageHost } from '#platform';
import { parseAddress, privateNetworkOf } from './address.ts';

/**
 * Most nodes announce their address at home first. In other homes nobody answers there.
 * @param ours hosts in our own networks
 * @returns those where the peer is likely to answer, and the others
 */
export function splitByLikelihood(
  addresses: readonly string[],
  ours: readonly string[],
): readonly [near: readonly string[], far: readonly string[]] {
  const networks = new Set([undefined, ...ours.map(networkOf)]);
  const isNear = (address: string): boolean => networks.has(networkOf(parseAddress(address).host));
  return [addresses.filter(isNear), addresses.filter((address) => !isNear(address))];
}

/** The private network of a host. Homes have small ones in 192.168/16, which differ in the third number. */
function networkOf(host: string): string | undefined {
  const network = privateNetworkOf(host);
  return network === '192.168/16' ? host.slice(0, host.lastIndexOf('.')) : network;
}

/**
 * Leaves out addresses for which the browser would ask the user, if there are others. For dials that no user waits for:
 * a friend may just be away.
 */
export async function withoutPermissionPrompt(addresses: readonly string[]): Promise<readonly string[]> {
  const page = pageHost();
  if (page === undefined) return addresses;
  const [near, far] = splitByLikelihood(addresses, [page]);
  return near.length > 0 && far.length > 0 && (await needsLocalNetworkPermission()) ? near : addresses;
}
