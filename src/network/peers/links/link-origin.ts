/** Judges where a peer is by the IP address of its link. */
import type { PeerId } from '../../../base/ids.ts';
import { hostPrefix, parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import type { LinkOrigin } from '../../../transport/links/options.ts';

type Links = Pick<AnyLinks, 'isUp' | 'rangeOf'>;

/** Whether the peer's link comes from the host of an address in a private network, so that no NAT lies between. */
export function comesFrom(links: Links, peer: PeerId, address: string): boolean {
  const { host } = parseAddress(address);
  // Behind a reverse proxy on this computer, every link comes from loopback.
  return privateNetworkOf(host) !== 'loopback' && links.isUp(peer) && links.rangeOf(peer) === hostPrefix(host);
}

/** Whether the peer itself is in a private network of this node. A relay or a proxy there may serve anybody. */
export function isPrivateLink({ host, isRelayed, isProxied = false }: LinkOrigin): boolean {
  // `nowhere` has the translated forms of public addresses.
  return !isRelayed && !isProxied && (privateNetworkOf(host) ?? 'nowhere') !== 'nowhere';
}

export function isOverInternet(links: Links, peer: PeerId): boolean {
  const [host = ''] = links.rangeOf(peer).split('/');
  return links.isUp(peer) && privateNetworkOf(host) === undefined;
}
