/** Where others find a libp2p node, as the address of a hearsay node. */
import { isAddress, parseAddress, privateNetworkOf } from '../../transport/address/address.ts';
import type { PrivateNetwork } from '../../transport/address/address.ts';
import type { Libp2pNode } from './libp2p-types.ts';

/** After these events a libp2p node may have other addresses. */
const ADDRESS_EVENTS = ['self:peer:update', 'transport:listening', 'transport:close'] as const;
/** A relay takes a moment to let a node in. Without any address it is found by its id, if both sides use a DHT. */
const WAIT_MS = 5_000;

/** The best one: in the internet, else in a network, else on this machine. */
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

/** Calls the listener whenever the address may have changed, until the result is called. */
export function watchAddress(libp2p: Libp2pNode, listener: () => void): () => void {
  for (const event of ADDRESS_EVENTS) libp2p.addEventListener(event, listener);
  return () => ADDRESS_EVENTS.forEach((event) => libp2p.removeEventListener(event, listener));
}
