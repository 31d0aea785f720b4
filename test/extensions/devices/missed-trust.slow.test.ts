/** One of two linked devices has missed changes of trust, or forgotten its own. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/index.ts';
import { Town, type Lender } from '../items/lenders.ts';
import { crashed } from '../groups/support/friends.ts';

/** The ids share a shard. */
const idOf = (n: number) => `7f${n.toString(16).padStart(62, '0')}` as PeerId;
const blockedBy = (...all: readonly Lender[]) => all.map(({ node }) => node.pals.blocked().toSorted());

async function twoDevices() {
  const town = new Town();
  const phone = await town.lender('Phone');
  return { town, phone, laptop: await town.secondDevice(phone, 'Laptop') };
}

test('a block on a device that has returned to a copy reaches the other one, and brings the forgotten block back', async () => {
  const { town, phone, laptop } = await twoDevices();
  const [forgotten, later] = ['ab'.repeat(32), 'cd'.repeat(32)] as [PeerId, PeerId];
  const copy = await town.until(crashed(phone.node as never));
  await town.start(phone);
  await town.until(phone.node.pals.block(forgotten));
  await town.pass(30_000);
  await town.stop(phone, laptop);
  Object.assign(phone.node, { remains: copy });
  await town.start(phone);
  await town.until(phone.node.pals.block(later));
  await town.settle();
  await town.start(laptop);
  await town.pass(60_000);
  expect(blockedBy(phone, laptop)).toEqual([0, 1].map(() => [forgotten, later]));
});

test('a device that has missed more unblocks than the map holds blocks nobody again', async () => {
  const { town, phone, laptop } = await twoDevices();
  const peers = Array.from({ length: 40 }, (_, n) => idOf(n));
  for (const peer of peers) await town.until(phone.node.pals.block(peer));
  await town.pass(30_000);
  expect(blockedBy(laptop)).toEqual([peers]);
  await town.stop(laptop);
  for (const peer of peers) await town.until(phone.node.pals.unblock(peer));
  await town.settle();
  await town.start(laptop);
  await town.pass(120_000);
  expect(blockedBy(phone, laptop)).toEqual([[], []]);
});
