/**
 * libp2p with the setup of its documentation: Noise and Yamux over TCP, its fastest transport.
 * Only the limits on incoming connections are raised, which would refuse links of the bench.
 */
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { identify } from '@libp2p/identify';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';

/** @import { BenchNode, StartOptions } from '../../lib/types.d.mts' */

export const LIBP2P_PACKAGES = ['libp2p', '@libp2p/tcp', '@libp2p/noise', '@libp2p/yamux', '@libp2p/identify'];

const TOPIC = 'bench';

/**
 * The common part of gossipsub and floodsub.
 * @typedef {object} PubSub
 * @property {(topic: string) => void} subscribe
 * @property {(topic: string, data: Uint8Array) => Promise<unknown>} publish
 * @property {(topic: string) => { toString(): string }[]} getSubscribers
 * @property {(type: 'message', listener: (event: CustomEvent<{ topic: string, data: Uint8Array }>) => void) => void}
 *   addEventListener
 */

/**
 * @param {(components: any) => unknown} pubsub
 * @returns {(options: StartOptions) => Promise<BenchNode>}
 */
export function libp2pWith(pubsub) {
  return async ({ onDelivery, topics, monitor }) => {
    const node = await createLibp2p({
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      services: { identify: identify(), pubsub: /** @type {(components: any) => PubSub} */ (pubsub) },
      connectionMonitor: { enabled: monitor },
      connectionManager: { inboundConnectionThreshold: Infinity, maxIncomingPendingConnections: Infinity },
    });
    const { pubsub: service } = node.services;
    service.addEventListener('message', ({ detail }) => void (detail.topic === TOPIC && onDelivery(detail.data)));
    service.subscribe(TOPIC);
    for (let i = 1; i < topics; i += 1) service.subscribe(`${TOPIC}-${i}`);
    return {
      offer: () => Promise.resolve(String(node.getMultiaddrs()[0])),
      link: async (offer) => void (await node.dial(multiaddr(offer))),
      // A link counts once the peer's subscription is known. Earlier messages would not reach the peer.
      links: () => Math.min(service.getSubscribers(TOPIC).length, node.getConnections().length),
      publish: (payload) => service.publish(TOPIC, payload),
      stop: async () => void (await node.stop()),
    };
  };
}
