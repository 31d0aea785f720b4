/**
 * URL paths for circuit relays and LAN discovery (docs/protocol/links.md). A peer with a reservation keeps standby
 * connections open at `<relay>/wait`, onto which the relay splices that peer's callers. The callers dial its relay
 * address, `<relay>/to/<reservation id>`. Peers that found a node by mDNS dial its access-controlled LAN listener at
 * `<address>/near/<key>`. Sans-I/O.
 */

const WAIT = '/wait';
const NEAR = '/near/';
const PATH_SUFFIX = /\/(?:wait|(?:to|near)\/[0-9a-f]{32})$/;

/** The address of standby connections, at the relay that listens on `address`. */
export function standbyAddress(address: string): string {
  return `${address}${WAIT}`;
}

/**
 * The address at which others dial a peer through the relay that listens on `address`.
 * @param call the reservation id, 32 hex digits
 */
export function relayAddress(address: string, call: string): string {
  return `${address}/to/${call}`;
}

/** The suffix of a relay path (`/wait`, `/to/<reservation id>`) or a LAN listener (`/near/<access key>`), or "". */
export function pathSuffixIn(address: string): string {
  return PATH_SUFFIX.exec(address)?.[0] ?? '';
}

/** The reservation id in a suffix from {@link pathSuffixIn}; `undefined` for `/wait`. */
export function reservationIdIn(path: string): string | undefined {
  return path === WAIT ? undefined : path.slice('/to/'.length);
}

/** The address of the LAN listener of a node that mDNS found. @param key the access key, 32 hex digits */
export function nearbyAddress(address: string, key: string): string {
  return `${address}${NEAR}${key}`;
}

/** The access key in a suffix from {@link pathSuffixIn}, if the suffix is that of a LAN listener. */
export function nearbyKeyIn(path: string): string | undefined {
  return path.startsWith(NEAR) ? path.slice(NEAR.length) : undefined;
}

export function isNearbyAddress(address: string): boolean {
  return nearbyKeyIn(pathSuffixIn(address)) !== undefined;
}

/** Whether connections to this address pass through a circuit relay. */
export function isRelayAddress(address: string): boolean {
  const path = pathSuffixIn(address);
  return path !== '' && path !== WAIT && nearbyKeyIn(path) === undefined;
}

/** Precedes a broker's WebSocket URL in an address: `mqtt+wss://broker.example/mqtt/to/<call>`. */
export const BROKER_PREFIX = 'mqtt+';

export function isBrokerAddress(address: string): boolean {
  return address.startsWith(BROKER_PREFIX);
}
