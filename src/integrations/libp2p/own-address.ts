/** Derives a hearsay listen address from a libp2p node's multiaddrs, and watches it for changes. */
import { isAddress, parseAddress, privateNetworkOf, type PrivateNetwork } from '../../transport/address/address.ts';
import type { Libp2pNode } from './libp2p-types.ts';

/** The libp2p events after which a node's addresses may have changed. */
const ADDRESS_EVENTS = ['self:peer:update', 'transport:listening', 'transport:close'] as const;
/** How long to wait for a first multiaddr, as from a relay. Without one, only a DHT can find the node. */
const WAIT_MS = 5_000;

/** Picks the most reachable address: public, then private, then loopback, then the bare peer id. */
export function ownAddress(libp2p: Libp2pNode): string {
  const id = `libp2p://${String(libp2p.peerId)}`;
  const addresses = libp2p
    .getMultiaddrs()
    .map((each) => id + String(each).replace(/\/p2p\/[^/]+$/, ''))
    .filter(isAddress);
  const networkOf = (address: string): PrivateNetwork | undefined => privateNetworkOf(parseAddress(address).host);
  return (
    addresses.find((each) => networkOf(each) === undefined) ??
    addresses.find((each) => networkOf(each) !== 'loopback') ??
    addresses[0] ??
    id
  );
}

/** Resolves once the node has an address, or after {@link WAIT_MS}. */
export function waitForAddress(libp2p: Libp2pNode): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      unwatch();
      resolve();
    };
    const check = (): void => {
      if (libp2p.getMultiaddrs().length > 0) done();
    };
    const timer = setTimeout(done, WAIT_MS);
    const unwatch = watchAddress(libp2p, check);
    check();
  });
}

/** Calls `listener` whenever the node's addresses may have changed. @returns a function that unsubscribes */
export function watchAddress(libp2p: Libp2pNode, listener: () => void): () => void {
  for (const event of ADDRESS_EVENTS) libp2p.addEventListener(event, listener);
  return () => ADDRESS_EVENTS.forEach((event) => libp2p.removeEventListener(event, listener));
}
