/** A friend's relay passes the tests for transports, over WebSockets and in memory. */
import { describe, expect, test } from '@jest/globals';
import { reservationIdOf } from '../../../src/network/relay/relay-protocol.ts';
import { RelayServer } from '../../../src/network/relay/relay-server.ts';
import { relayListenAddress, withRelayClient } from '../../../src/network/relay/relay-client.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { primitives } from '../../../src/base/crypto/index.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { nodeLimits } from '../../../src/base/limits.ts';
import { transportCompliance, type TransportUnderTest } from '../../../src/tools/testing/index.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { rtcTransport } from '../../../src/transport/rtc/rtc-transport.ts';
import type { Transport } from '../../../src/transport/transport.ts';
import { wsTransport } from '../../../src/transport/ws/ws.ts';

/** The suite sends tens of megabytes at once, which is above the budget of a friend. */
const limits = nodeLimits({ maxCarriedBytesPerSecond: 1e12, maxCarriedBurstBytes: 1e12 });

async function behindARelay(ofRelay: Transport, ours: Transport, address: string): Promise<TransportUnderTest> {
  const relay = new RelayServer('pals', systemClock, limits);
  const listening = await ofRelay.listen(
    address,
    (connection) => connection.terminate(),
    (visitor) => relay.visited(visitor),
  );
  let friends = 0;
  return {
    transport: withRelayClient(ours),
    listenAddress: () => {
      const secret = primitives().randomBytes(16);
      friends += 1;
      relay.reserve(`${friends}`.repeat(64) as PeerId, reservationIdOf(secret), true);
      return relayListenAddress(listening.address, secret);
    },
    dispose: async () => {
      relay.close();
      await listening.close();
    },
  };
}

describe.each([
  ['ws', () => behindARelay(wsTransport(), wsTransport(), 'ws://127.0.0.1:0')],
  ['rtc', () => behindARelay(rtcTransport(), rtcTransport(), 'rtc://127.0.0.1:0')],
  [
    'memory',
    () => {
      const network = new MemoryNetwork();
      return behindARelay(network.transport('ann'), network.transport('bob'), 'memory://ann');
    },
  ],
])('a relay over %s', (_name, make) => {
  test.each(transportCompliance)('$name', async ({ run }) => run(make));
});

test('listening twice through one relay fails with an error that names the relay', async () => {
  const network = new MemoryNetwork();
  const relayed = await behindARelay(network.transport('ann'), network.transport('bob'), 'memory://ann');
  const address = relayed.listenAddress();
  const listen = () => relayed.transport.listen(address, (connection) => connection.terminate());
  const listening = await listen();
  await expect(listen()).rejects.toThrow('already listens through that relay');
  await listening.close();
  await relayed.dispose?.();
});
