/** `hearsay/libp2p`: a transport over libp2p, and a bridge between hearsay topics and gossipsub. */
export { bridgeGossipsub } from './gossipsub-bridge.ts';
export type { GossipsubBridgeOptions } from './gossipsub-bridge.ts';
export { libp2pTransport } from './libp2p-transport.ts';
export type {
  Gossipsub,
  GossipsubEvent,
  Libp2pConnection,
  Libp2pMove,
  Libp2pNode,
  Libp2pStream,
  Libp2pStreamOptions,
  Libp2pWithGossipsub,
} from './libp2p-types.ts';
