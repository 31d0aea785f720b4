/** Whole nodes over libp2p. */
import { expect, test } from '@jest/globals';
import { libp2pTransport } from '../../../src/integrations/libp2p/index.ts';
import type { HearsayNode } from '../../../src/index.ts';
import { next, TestNetwork } from '../../support/nodes.ts';
import { startLibp2p, startRelay } from './libp2p-nodes.ts';

const network = new TestNetwork();

/** @param listen where libp2p listens, by default on this machine */
async function start(name: string, listen?: string[]): Promise<HearsayNode> {
  const libp2p = await startLibp2p(listen);
  return network.node(name, { transports: [libp2pTransport(libp2p)], listen: `libp2p://${String(libp2p.peerId)}` });
}

test('an invite leads through a relay to a node that nobody can dial, and friends of friends hear what is said', async () => {
  const { at } = await startRelay();
  const [ann, bob, cat] = [await start('ann', [at]), await start('bob', [at]), await start('cat')];
  expect(ann.addresses).toEqual([
    expect.stringMatching(/^libp2p:\/\/\w+\/ip4\/127\.0\.0\.1\/tcp\/\d+\/p2p\/\w+\/p2p-circuit#/),
  ]);
  await bob.pals.redeem(await ann.pals.invite());
  await cat.pals.redeem(await bob.pals.invite());
  const group = await ann.group('trip');
  const [atBob, atCat] = [await bob.accept(await group.invite()), await cat.accept(await group.invite())];
  const heard = Promise.all(
    [atBob, atCat].map(({ messages$ }) => next(messages$, ({ data }) => data === 'I have the tickets')),
  );
  await group.send('I have the tickets');
  await heard;
});

test('a relay that ends each connection after 64 KiB loses no message', async () => {
  const { at } = await startRelay(65_536n);
  const [ann, bob] = [await start('ann', [at]), await start('bob', [at])];
  const group = await ann.group('trip');
  const atBob = await bob.accept(await group.invite());
  const lost = next(bob.events$, ({ type }) => type === 'link-down');
  for (let i = 0; i < 8; i += 1) {
    const heard = next(atBob.messages$, ({ data }) => String(data).startsWith(`${i} `));
    await group.send(`${i} ${'x'.repeat(10_000)}`);
    await heard;
  }
  await lost;
});

test('a node whose relay goes away does not say any longer that it is there', async () => {
  const { relay, at } = await startRelay();
  const ann = await start('ann', [at]);
  const moved = next(ann.events$, ({ type }) => type === 'addresses');
  await relay.stop();
  await moved;
  expect(ann.addresses).toEqual([expect.stringMatching(/^libp2p:\/\/\w+#/)]);
});

test('where libp2p does not run, an error says what to do', () => {
  const withResolvers = Object.getOwnPropertyDescriptor(Promise, 'withResolvers')!;
  Reflect.deleteProperty(Promise, 'withResolvers');
  try {
    expect(() => libp2pTransport({} as never)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_NOT_SUPPORTED', message: expect.stringContaining('a current browser') }),
    );
  } finally {
    Object.defineProperty(Promise, 'withResolvers', withResolvers);
  }
});
