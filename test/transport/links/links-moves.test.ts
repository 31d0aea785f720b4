/** A link that moves to another connection while messages are on their way. */
import { afterEach, expect, test } from '@jest/globals';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import type { Connection } from '../../../src/transport/transport.ts';
import { until } from '../../support/until.ts';
import { bytes, closeLinks, Node, pair, settle } from './link-nodes.ts';

afterEach(closeLinks);

test('a peer that comes back before we miss it begins its link anew, and so do we', async () => {
  const { ann, bob, network } = await pair();
  await ann.links.connect('memory://bob');
  ann.links.send(bob.id, bytes(1));
  await settle();
  // Her computer crashed, so nobody closed the first connection.
  const again = new Node(network.transport('ann'), { identity: ann.identity });
  again.book.set(bob.id, ['memory://bob']);
  again.onUp = () => again.links.send(bob.id, bytes(2));
  await again.links.search(bob.id);
  await until(() => again.events.includes('down lost'));
  await again.links.search(bob.id);
  await until(() => bob.messages.length === 2);
  expect(bob.events).toEqual(['up from ann', 'down lost', 'up from ann']);
});

/**
 * Ann has a link to Bob, who does not read its connection for now. Two messages wait there, and a third one on the
 * connection to which the link moved.
 */
async function moved(): Promise<{ readonly ann: Node; readonly bob: Node; readonly slow: Connection }> {
  const network = new MemoryNetwork();
  const accepted: Connection[] = [];
  const transport = network.transport('bob');
  const ann = new Node(network.transport('ann'));
  const bob = new Node({
    ...transport,
    listen: (address, onConnection) =>
      transport.listen(address, (connection) => (accepted.push(connection), onConnection(connection))),
  });
  await bob.links.listen('memory://bob');
  await ann.links.connect('memory://bob');
  await settle();
  const [slow] = accepted as [Connection];
  slow.pause?.();
  for (const value of [1, 2]) ann.links.send(bob.id, bytes(value));
  await settle();
  await ann.links.connect('memory://bob');
  ann.links.send(bob.id, bytes(3));
  await settle();
  return { ann, bob, slow };
}

test('messages wait for those that were sent before them over the old connection', async () => {
  const { ann, bob, slow } = await moved();
  expect(bob.messages).toEqual([]);
  slow.resume?.();
  await until(() => bob.messages.length === 3);
  ann.links.send(bob.id, bytes(4));
  await settle();
  expect(bob.messages).toEqual([bytes(1), bytes(2), bytes(3), bytes(4)]);
  expect([ann.events, bob.events]).toEqual([['up memory://bob'], ['up from ann']]);
});

test('a link begins anew at both ends if the old connection breaks with messages on their way', async () => {
  const { ann, bob, slow } = await moved();
  slow.terminate();
  await settle();
  expect(bob.messages).toEqual([]);
  expect([ann.events, bob.events]).toEqual([
    ['up memory://bob', 'down lost'],
    ['up from ann', 'down lost'],
  ]);
});
