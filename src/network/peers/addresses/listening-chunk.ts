/** The code-splitting entry for a node that listens. Most pages do not. */
export { listenAt, listenOnPersistentPort } from '../links/saved-listen-port.ts';
export { PortMappings } from './port-mappings.ts';
export { localAddresses, withoutRedundantIpv4 } from './wildcard-address-expansion.ts';
