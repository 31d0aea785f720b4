/** Real libp2p nodes for tests, on this machine. */
import { afterAll } from '@jest/globals';
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { webSockets } from '@libp2p/websockets';
import { yamux } from '@libp2p/yamux';
import { createLibp2p, type Libp2p, type ServiceFactoryMap } from 'libp2p';
import './timers.ts';

const running: Libp2p[] = [];
afterAll(() => Promise.all(running.map((libp2p) => libp2p.stop())));

/** A libp2p node, which stops after the last test of the file. */
export async function startLibp2p<Services extends Record<string, unknown>>(
  listen: string[] = ['/ip4/127.0.0.1/tcp/0'],
  services?: ServiceFactoryMap<Services>,
): Promise<Libp2p<Services>> {
  const libp2p = await createLibp2p({
    addresses: { listen },
    transports: [tcp(), webSockets(), circuitRelayTransport()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), ...services } as ServiceFactoryMap<Services>,
  });
  running.push(libp2p);
  return libp2p;
}

/**
 * Starts a node that relays for others.
 * @param maxBytes for each connection; without it, they last as long as they like
 * @returns where to listen there
 */
export async function startRelay(maxBytes?: bigint): Promise<{ readonly relay: Libp2p; readonly at: string }> {
  const reservations = {
    applyDefaultLimit: maxBytes !== undefined,
    ...(maxBytes !== undefined && { defaultDataLimit: maxBytes }),
  };
  const relay = await startLibp2p(undefined, { relay: circuitRelayServer({ reservations }) });
  return { relay, at: `${String(relay.getMultiaddrs()[0])}/p2p-circuit` };
}
