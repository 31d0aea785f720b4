/** A node of the first version in a group with nodes of today. */
import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { HearsayNode } from '../../../../src/index.ts';
import { ManualClock } from '../../../support/clock.ts';
import { FIRST, versionOf } from '../../../support/version.ts';
import { Friends, history, people } from '../support/friends.ts';

const { createIdentity } = await versionOf(FIRST);
const { startNode } = await versionOf(FIRST, 'node/node');
let old: HearsayNode | undefined;
afterEach(() => old?.close());

test('it sees a plain form of a name that it does not take, hears everything, and asks for nothing again', async () => {
  const friends = new Friends();
  const clock = new ManualClock(Date.now());
  old = await startNode({
    identity: createIdentity(),
    store: new MemoryLevel(),
    listen: 'memory://ann',
    transports: [friends.network.memory.transport('ann')],
    name: 'Ann',
    clock,
  });
  const ann = await old.group<string>('trip');
  const bob = await (await friends.node('Bob', { clock })).accept<string>(await ann.invite());
  const minute = async (): Promise<number> => {
    const { traffic } = friends.network;
    for (let second = 0; second < 60; second += 1) {
      clock.advance(1_000);
      for (let i = 0; i < 30; i += 1) await turn();
    }
    return friends.network.traffic - traffic;
  };
  const cat = await friends.network.node('cat', { name: 'Cat 👩\u200d💻', clock });
  const atCat = await cat.accept<string>(await bob.invite());
  await Promise.all([atCat.send('hi'), people(bob, (all) => all.some(({ name }) => name === 'Cat 👩\u200d💻'))]);
  for (const group of [ann, bob]) await history(group, ({ length }) => length === 1);
  expect(ann.people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob', 'Cat 👩💻']);
  await minute();
  // Three members give 18 heartbeats, each to two others, which acknowledge them. Links say that they are alive.
  expect(await minute()).toBeLessThan(150);
});
