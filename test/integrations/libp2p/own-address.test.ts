import { expect, test } from '@jest/globals';
import { ownAddress } from '../../../src/integrations/libp2p/own-address.ts';
import type { Libp2pNode } from '../../../src/integrations/libp2p/index.ts';

const HERE = '/ip4/127.0.0.1/tcp/1';
const HOME = '/ip4/192.168.1.2/tcp/1';
const RELAY = '/dns4/relay.example/tcp/1/p2p/Relay/p2p-circuit';

test.each<[places: string[], best: string]>([
  [[HERE, HOME, RELAY], RELAY],
  [[HERE, HOME], HOME],
  [[HERE], HERE],
  [[], ''],
  // Longer than an address may be.
  [[`/ip4/203.0.113.7/udp/1/webrtc-direct/certhash/${'u'.repeat(500)}`, HERE], HERE],
])('a libp2p node at %j is announced at "%s"', (addresses, best) => {
  const libp2p = { peerId: 'Ann', getMultiaddrs: () => addresses.map((place) => `${place}/p2p/Ann`) };
  expect(ownAddress(libp2p as unknown as Libp2pNode)).toBe(`libp2p://Ann${best}`);
});
