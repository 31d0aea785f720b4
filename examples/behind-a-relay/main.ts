/**
 * Ann's computer cannot be dialled. Her libp2p node waits at a relay, and Bob joins her there.
 * Everything runs in one process here. In real life the relay is any libp2p node that serves as one.
 */
import { join } from 'node:path';
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createNode, type HearsayNode } from 'hearsay';
import { libp2pTransport } from 'hearsay/libp2p';
import { createLibp2p, type Libp2p } from 'libp2p';
import { firstValueFrom } from 'rxjs';
import { inScratchDir } from '../scratch-dir.ts';

const common = {
  transports: [tcp(), circuitRelayTransport()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
};

export async function main(print: (line: string) => void): Promise<void> {
  const relay = await createLibp2p({
    ...common,
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    services: { identify: identify(), relay: circuitRelayServer({ reservations: { applyDefaultLimit: false } }) },
  });
  const atRelay = `${String(relay.getMultiaddrs()[0])}/p2p-circuit`;
  const [forAnn, forBob] = await Promise.all(
    [atRelay, atRelay].map((listen) =>
      createLibp2p({ ...common, addresses: { listen: [listen] }, services: { identify: identify() } }),
    ),
  );
  await inScratchDir(async (dir) => {
    await using ann = await start(join(dir, 'ann'), forAnn!);
    await using bob = await start(join(dir, 'bob'), forBob!);
    print(`ann is behind a relay: ${ann.addresses.every((address) => address.includes('/p2p-circuit'))}`);
    const group = await ann.group('trip');
    const atBob = await bob.accept(await group.invite());
    const heard = firstValueFrom(atBob.messages$);
    await group.send('I have the tickets');
    print(`bob hears: ${String((await heard).data)}`);
  });
  await Promise.all([forAnn, forBob, relay].map((libp2p) => libp2p!.stop()));
}

function start(dir: string, libp2p: Libp2p): Promise<HearsayNode> {
  return createNode({ dir, transports: [libp2pTransport(libp2p)], listen: `libp2p://${String(libp2p.peerId)}` });
}
