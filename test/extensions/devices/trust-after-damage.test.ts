/** Trust on a linked device whose database is damaged, or has gone back. */
import { expect, test } from '@jest/globals';
import type { MemoryLevel } from 'memory-level';
import { put, VIEW } from '../../../src/store/database/abstract-level-operations.ts';
import { agentKey, AgentPart } from '../../../src/store/database/key-layout.ts';
import { UNCONFIRMED } from '../../../src/base/unconfirmed-trust.ts';
import { befriend, next } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { crashed } from '../groups/support/friends.ts';
import { STRANGER, twoDevices } from './two-devices.ts';

test('a block that is missing after a loss of trust returns, and is no unblocking', async () => {
  const { friends, laptop, phone } = await twoDevices();
  await laptop.pals.block(STRANGER);
  await until(() => phone.pals.blocked().length > 0);
  await laptop.close();
  const store = laptop.remains.store as MemoryLevel;
  await store.batch<Uint8Array, Uint8Array>(
    [
      { type: 'del', key: agentKey('pals', AgentPart.saved, `/blocked/${STRANGER}`) },
      put(agentKey('pals', AgentPart.saved, UNCONFIRMED), Uint8Array.of(0xf5)),
    ],
    VIEW,
  );
  const again = await friends.again(laptop, 'Ann');
  expect(again.pals.isTrustLost()).toBe(true);
  await until(() => again.pals.blocked().includes(STRANGER));
});

test('the list of friends that the devices share does not renew a friendship that has proved to be over', async () => {
  const { friends, laptop, phone } = await twoDevices();
  await phone.close();
  const cat = await friends.node('Cat');
  await befriend(laptop, cat);
  const copy = await crashed(laptop);
  const later = await friends.again(laptop, 'Ann');
  await later.pals.part(cat.id);
  await until(() => !cat.pals.leeches().includes(laptop.id));
  await later.close();

  const earlier = await friends.node('Ann', {}, copy);
  expect(await next(earlier.events$, ({ type }) => type === 'gone-back')).toEqual({ type: 'gone-back', peer: cat.id });
  const other = await friends.again(phone, 'phone');
  await earlier.pals.meet(STRANGER);
  await until(() => other.pals.targets().includes(STRANGER));
  expect([earlier, other].map(({ pals }) => pals.targets().includes(cat.id))).toEqual([false, false]);
});
