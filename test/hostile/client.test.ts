/** The client was written from docs/protocol alone. If it can talk to a node, the document is complete. */
import { expect, test } from '@jest/globals';
import { Peer } from './client/peer.ts';
import { startAttacked } from './in-process.ts';
import { encode } from './client/payload.ts';
import { message, rumor, u32 } from './client/messages.ts';

test('a second implementation becomes a pal, hears and is heard', async () => {
  const node = await startAttacked('victim', { lines: { hops: 3 } });
  const peer = await Peer.dial(await node.address());
  await node.meet(peer.keys.id.toString('hex'));
  expect(await peer.hey()).toBe('');
  const theirs = await peer.heardOn('lines');
  await peer.send(message('Rumors', u32(theirs), rumor('lines', 'line', encode('from the client'), 2)));
  expect(await node.hears('lines', 'from', 1, 20_000)).toBe(1);
  const { sub, refused } = await peer.watch('lines', '/~/gossip/gossip');
  expect(refused).toBe('');
  await node.say('lines', 'from the node');
  expect(await peer.rumors(sub)).toMatchObject([{ hops: 2, mark: 'line', payload: encode('from the node') }]);
  await peer.close();
});

test('a second implementation speaks to a network with a password, and is refused without', async () => {
  const address = await (await startAttacked('victim', {}, { password: 'open sesame' })).address();
  const peer = await Peer.dial(address, { network: { id: 'hearsay', password: 'open sesame' } });
  await peer.close();
  await expect(Peer.dial(address)).rejects.toThrow('refused: key');
});
