import { beforeAll, test } from '@jest/globals';
import type { Libp2p } from 'libp2p';
import { libp2pTransport } from '../../../src/integrations/libp2p/index.ts';
import { transportCompliance, type TransportUnderTest } from '../../../src/tools/testing/index.ts';
import { startLibp2p } from './libp2p-nodes.ts';

let dialler: Libp2p;
/** A libp2p node has one address, and a case listens on two at most. */
let listeners: Libp2p[];

beforeAll(async () => {
  [dialler, ...listeners] = await Promise.all([startLibp2p(), startLibp2p(), startLibp2p()]);
});

async function make(): Promise<TransportUnderTest> {
  const unused = [...listeners];
  const listenerAt = (address: string): Libp2p =>
    listeners.find(({ peerId }) => address.includes(String(peerId))) ?? dialler;
  return {
    transport: {
      ...libp2pTransport(dialler),
      listen: (address, ...others) => libp2pTransport(listenerAt(address)).listen(address, ...others),
    },
    listenAddress: () => `libp2p://${String(unused.pop()!.peerId)}`,
    dispose: async () => undefined,
  };
}

test.each(transportCompliance)('the libp2p transport: $name', ({ run }) => run(make));
