/** Two processes with one key are reported, and one process after another is not. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { HearsayNode, PeerId } from '../../src/gossip.ts';
import { newRemains, type Remains } from '../support/core-nodes.ts';
import { printed, Programs } from './problems/programs.ts';

/** The same node at another address, with a copy of its disk. */
async function copyOf({ identity, store }: Remains): Promise<Remains> {
  const [from, copy] = [store as MemoryLevel, new MemoryLevel()];
  const encoding = { keyEncoding: 'buffer', valueEncoding: 'buffer' };
  await from.open();
  for (const [key, value] of await from.iterator(encoding).all()) await copy.put(key, value, encoding);
  return { ...newRemains('copy'), identity, store: copy };
}

function twinsSeenBy(node: HearsayNode): readonly PeerId[] {
  const peers: PeerId[] = [];
  node.events$.subscribe((event) => event.type === 'misbehaved' && event.reason === 'twin' && peers.push(event.peer));
  return peers;
}

test.each(['a copied directory', 'one key in two directories'])(
  'with %s, both twins and their friend are told within 30 s, and each prints one line',
  async (how) => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    await town.until(ann.close());
    const isCopy = how === 'a copied directory';
    const other = isCopy ? await copyOf(ann.remains) : { ...newRemains('other'), identity: ann.remains.identity };
    const seen = [twinsSeenBy(bob)];
    seen.push(twinsSeenBy(await town.start('Ann', {}, ann.remains)));
    await town.pass(60_000);
    const twin = await town.start('Ann', {}, other);
    seen.push(twinsSeenBy(twin));
    if (!isCopy) await town.until(twin.pals.redeem(await bob.pals.invite()).catch(() => undefined));
    await town.pass(30_000);
    expect(seen.map(([first]) => first)).toEqual([ann.id, ann.id, ann.id]);
    await town.pass(120_000);
    expect(printed.map((line) => /^hearsay: Two processes run with the key of (.*?),/.exec(line)?.[1]).sort()).toEqual([
      `the peer ${ann.id.slice(0, 8)}`,
      'this node',
      'this node',
    ]);
  },
);

test.each(['lower', 'higher'])('a twin is told while a friend with a %s id dials the original', async (rank) => {
  const town = new Programs();
  const { ann, bob } = await town.friends();
  const [friend, original] = ann.id < bob.id === (rank === 'lower') ? [ann, bob] : [bob, ann];
  for (const node of [ann, bob]) await town.until(node.close());
  const copy = await copyOf(original.remains);
  const seen = [twinsSeenBy(await town.start('Original', {}, original.remains))];
  await town.pass(60_000);
  seen.push(twinsSeenBy(await town.start('Friend', {}, friend.remains)));
  await town.pass(1_000);
  seen.push(twinsSeenBy(await town.start('Copy', {}, copy)));
  await town.pass(5_000);
  // Links age by the real clock, on which the copy would by now have displaced the original.
  town.network.memory.cut('Friend', 'Original');
  await town.pass(25_000);
  expect(seen.map(([first]) => first)).toEqual([original.id, original.id, original.id]);
});

test('restarts, and a directory that moves away and back, are not reported', async () => {
  const town = new Programs();
  const { ann, bob } = await town.friends();
  const [seen, links] = [twinsSeenBy(bob), [] as unknown[]];
  bob.events$.subscribe((event) => event.type === 'link-up' && links.push(event));
  await town.until(ann.close());
  const moved = await copyOf(ann.remains);
  for (const remains of [ann.remains, ann.remains, moved, ann.remains, moved]) {
    const node = await town.start('Ann', {}, remains);
    await town.pass(2_000);
    await town.until(node.close());
  }
  expect([links.length, seen, printed]).toEqual([5, [], []]);
});
