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
import type { Connection, Transport } from '../../../src/transport/transport.ts';
import { wsTransport } from '../../../src/transport/ws/ws.ts';
import { turn } from '../../support/until.ts';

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
  const client = withRelayClient(ours);
  // The suite listens again without renewing the reservation, so the relay takes the callee for absent until then.
  const listen: Transport['listen'] = async (...all) => {
    const listener = await client.listen(...all);
    await listener.proven;
    return listener;
  };
  return {
    transport: { ...client, listen },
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

test('a caller waits for the first standby connection of a callee that has come back', async () => {
  const network = new MemoryNetwork();
  const relay = new RelayServer('pals', systemClock, limits);
  const refuse = (connection: Connection): void => connection.terminate();
  const door = await network.transport('ann').listen('memory://ann', refuse, (visitor) => relay.visited(visitor));
  const [secret, client] = [primitives().randomBytes(16), withRelayClient(network.transport('bob'))];
  const reserve = () => relay.reserve('b'.repeat(64) as PeerId, reservationIdOf(secret), true);
  const listen = () => client.listen(relayListenAddress(door.address, secret), () => undefined);
  reserve();
  const first = await listen();
  const call = () => network.transport('cat').dial(first.address, new AbortController().signal);
  await first.proven;
  await first.close();
  await expect(call()).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  reserve();
  const [connection, second] = await Promise.all([call(), turn().then(listen)]);
  connection.terminate();
  relay.close();
  await Promise.all([second.close(), door.close()]);
});
