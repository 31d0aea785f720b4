/**
 * Doors: addresses at which a friend lets others reach a node that they cannot dial. The friend listens at an address,
 * the node waits at `<address>/wait`, and others dial `<address>/to/<call>`. And gates, where a node lets in peers that
 * found it in the same network: `<address>/near/<key>`. Pure.
 */

const WAIT = '/wait';
const NEAR = '/near/';
const PATH_SUFFIX = /\/(?:wait|(?:to|near)\/[0-9a-f]{32})$/;

/** Where to wait for callers, at a friend who listens at this address. */
export function standbyAddress(address: string): string {
  return `${address}${WAIT}`;
}

/** The address to dial for a node that waits there. @param call 32 hex digits */
export function relayAddress(address: string, call: string): string {
  return `${address}/to/${call}`;
}

/**
 * The end of an address or path that is for a door or a gate: `/wait`, `/to/<call>`, `/near/<key>`, or "" if there is
 * none.
 */
export function pathSuffixIn(address: string): string {
  return PATH_SUFFIX.exec(address)?.[0] ?? '';
}

/** The call in a path of {@link pathSuffixIn}; `undefined` for `/wait`. */
export function reservationIdIn(path: string): string | undefined {
  return path === WAIT ? undefined : path.slice('/to/'.length);
}

/** The address to dial for a node nearby. @param key 32 hex digits */
export function nearbyAddress(address: string, key: string): string {
  return `${address}${NEAR}${key}`;
}

/** The key in a path of {@link pathSuffixIn}, if it is for a gate. */
export function nearbyKeyIn(path: string): string | undefined {
  return path.startsWith(NEAR) ? path.slice(NEAR.length) : undefined;
}

export function isNearbyAddress(address: string): boolean {
  return nearbyKeyIn(pathSuffixIn(address)) !== undefined;
}

/** Whether a friend carries the connections to this address. */
export function isRelayAddress(address: string): boolean {
  const path = pathSuffixIn(address);
  return path !== '' && path !== WAIT && nearbyKeyIn(path) === undefined;
}
