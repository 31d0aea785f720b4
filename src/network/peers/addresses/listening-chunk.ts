/** The code-splitting entry for a node that listens. Most pages do not. */
export { listenAt, listenOnOwnPort } from '../links/persistent-port.ts';
export { RouterPorts } from './port-mappings.ts';
