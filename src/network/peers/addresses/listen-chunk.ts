/** The code-splitting entry for the code that listens for connections, which most web pages never need. */
export { listenAt, listenOnPersistentPort } from '../links/saved-listen-port.ts';
export { PortMappings } from './port-mappings.ts';
export { Replicas } from './replicas.ts';
export { localAddresses, withoutRedundantIpv4 } from './wildcard-address-expansion.ts';
