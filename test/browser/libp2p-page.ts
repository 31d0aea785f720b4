/** Runs in a page: a node over a libp2p node, with all that a browser can use of libp2p without more packages. */
import { noise } from '@libp2p/noise';
import { webSockets } from '@libp2p/websockets';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';
import { createNode } from '../../src/index.ts';
import { libp2pTransport } from '../../src/integrations/libp2p/index.ts';

/** Joins a group over libp2p. @returns the first message that others say there */
export async function join(link: string): Promise<unknown> {
  // In browsers libp2p dials no private addresses unless it is told to.
  const libp2p = await createLibp2p({
    transports: [webSockets()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionGater: { denyDialMultiaddr: () => false },
  });
  const node = await createNode({ dir: 'libp2p', transports: [libp2pTransport(libp2p)] });
  const group = await node.accept(link);
  return new Promise((resolve) => group.messages$.subscribe(({ data }) => resolve(data)));
}
