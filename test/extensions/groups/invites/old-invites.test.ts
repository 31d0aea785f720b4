/** Links that earlier versions made still work once a node of today has their directory. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import * as today from '../../../../src/index.ts';
import type { HearsayNode } from '../../../../src/index.ts';
import { BEFORE_FIRST, FIRST, versionOf } from '../../../support/version.ts';
import { people } from '../support/friends.ts';

let dir: string;
const open: HearsayNode[] = [];
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-invites-'));
});
afterEach(async () => {
  for (const node of open.splice(0)) await node.close();
  await rm(dir, { recursive: true });
});

async function start(folder: string, { createNode } = today, listen = 'ws://127.0.0.1:0'): Promise<HearsayNode> {
  const node = await createNode({ dir: join(dir, folder), listen });
  open.push(node);
  return node;
}

/** The same node with today's version, at the same address. */
async function update(old: HearsayNode, folder: string): Promise<HearsayNode> {
  const [address = ''] = old.addresses;
  await old.close();
  return start(folder, today, address.replace(/#.*/, ''));
}

test.each([BEFORE_FIRST, FIRST])('a friend can use a link that version %s made, once', async (version) => {
  const library = await versionOf(version);
  const old = await start('ann', library);
  const [used, link] = [await old.pals.invite(), await old.pals.invite()];
  await (await start('dan', library)).pals.redeem(used);
  const ann = await update(old, 'ann');
  const [bob, cat] = [await start('bob'), await start('cat')];
  await bob.pals.redeem(link);
  expect(ann.pals.mutuals()).toContain(bob.id);
  for (const one of [used, link])
    await expect(cat.pals.redeem(one)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
});

test('links of the first version lead into its groups, for one friend or one device of our own', async () => {
  const old = await start('ann', await versionOf(FIRST));
  const [trip, left] = [await old.group('trip'), await old.group('left')];
  const [used, link, own, over] = [
    await trip.invite(),
    await trip.invite(),
    await trip.invite({ device: true }),
    await left.invite(),
  ];
  const dan = await start('dan');
  await dan.accept(used);
  const ann = await update(old, 'ann');
  await (await ann.group('left')).leave();
  const [bob, cat, phone] = [await start('bob'), await start('cat'), await start('phone')];
  await bob.accept(link);
  await phone.accept(own);
  for (const one of [used, link, own])
    await expect(cat.accept(one)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
  await expect(cat.accept(over)).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  const again = await ann.group<string>('trip');
  await people(again, ({ length }) => length === 3);
  expect(again.people.map(({ devices }) => devices)).toEqual(
    expect.arrayContaining([[ann.id, phone.id], [bob.id], [dan.id]]),
  );
});
