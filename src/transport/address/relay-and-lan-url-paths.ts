/**
 * URL paths for circuit relays and LAN discovery (docs/protocol/links.md). A peer with a reservation keeps standby
 * connections open at `<relay>/wait`, onto which the relay splices that peer's callers. The callers dial its relay
 * address, `<relay>/to/<reservation id>`. Peers that found a node by mDNS dial its access-controlled LAN listener at
 * `<address>/near/<key>`. Sans-I/O.
 */

const WAIT = '/wait';
const NEAR = '/near/';
const PATH_SUFFIX = /\/(?:wait|(?:to|near)\/[0-9a-f]{32})$/;

/**
 * The URL at which a peer with a reservation opens its standby connections, to wait for callers at the relay that
 * listens on `address`.
 */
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

/**
 * Returns the suffix by which an address or URL path leads to a circuit relay (`/wait`, `/to/<reservation id>`) or to a
 * node's listener for the local network (`/near/<access key>`). Returns "" if there is no such suffix.
 */
export function pathSuffixIn(address: string): string {
  return PATH_SUFFIX.exec(address)?.[0] ?? '';
}

/**
 * Extracts the reservation id from the URL path `/to/<reservation id>`, which callers dial at a circuit relay. Returns
 * `undefined` for `/wait`, the path of standby connections.
 */
export function reservationIdIn(path: string): string | undefined {
  return path === WAIT ? undefined : path.slice('/to/'.length);
}

/**
 * Builds the address at which to dial a node that mDNS found in the local network.
 * @param key the access key without which that node's listener refuses the connection, 32 hex digits
 */
export function nearbyAddress(address: string, key: string): string {
  return `${address}${NEAR}${key}`;
}

/**
 * Extracts the key from a URL path of the form `/near/<key>`, or returns `undefined` for any other path. A node that
 * was found by mDNS accepts a connection at its listener for the local network only if the caller presents this key.
 */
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
