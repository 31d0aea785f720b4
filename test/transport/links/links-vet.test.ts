/** Addresses that our user did not name are dialled only if we may. */
import { afterEach, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { closeLinks, Node, type Plan } from './link-nodes.ts';

afterEach(closeLinks);

/** Bob listens. Ann's transport notes what it dials, and whether it may connect to 192.0.2.1. */
async function pair(vet: NonNullable<Plan['vet']>) {
  const network = new MemoryNetwork();
  const bob = new Node(network.transport('bob'));
  await bob.links.listen('memory://bob');
  const dialled: [address: string, admits: boolean | undefined][] = [];
  const { dial, ...inner } = network.transport('ann');
  const ann = new Node(
    {
      ...inner,
      dial: (address, signal, admits) => (dialled.push([address, admits?.('192.0.2.1')]), dial(address, signal)),
    },
    { vet },
  );
  return { ann, bob, dialled };
}

test('an address from another peer is dialled only if vet allows it, and admits reaches the transport', async () => {
  const asked: [PeerId | undefined, string][] = [];
  const { ann, bob, dialled } = await pair((peer, url) => {
    asked.push([peer, url]);
    return asked.length > 1 ? { ok: true, admits: (ip) => ip === '192.0.2.1' } : { ok: false };
  });
  const address = `memory://bob#${bob.id}`;
  await expect(ann.links.connect(address, { vet: true })).rejects.toMatchObject({
    code: 'HEARSAY_UNREACHABLE',
    message: expect.stringContaining('is an address that we do not dial on the word of another peer.'),
  });
  expect(dialled).toEqual([]);
  expect(await ann.links.connect(address, { vet: true })).toBe(bob.id);
  expect([asked[0], dialled]).toEqual([[bob.id, address], [['memory://bob', true]]]);
});

test('an address from our user is dialled without asking vet', async () => {
  const { ann, bob, dialled } = await pair(() => ({ ok: false }));
  expect(await ann.links.connect('memory://bob')).toBe(bob.id);
  expect(dialled).toEqual([['memory://bob', undefined]]);
});

test('an address that vet refuses is skipped for the next one of the same peer', async () => {
  const { ann, bob, dialled } = await pair((_peer, url) => ({ ok: !url.includes('trap') }));
  ann.book.set(bob.id, ['memory://trap', 'memory://bob']);
  expect((await ann.links.search(bob.id)).peer).toBe(bob.id);
  expect([ann.events, dialled]).toEqual([
    ['dial failed memory://trap', 'up memory://bob'],
    [['memory://bob', undefined]],
  ]);
});
