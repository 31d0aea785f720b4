/** The code-splitting entry for a node that listens. Most pages do not. */
export { listenAt, listenOnOwnPort } from '../links/own-port.ts';
export { RouterPorts } from './router-ports.ts';
