/** Blocks and configs beside an own device of 0.2. */
import { expect, test } from '@jest/globals';
import { newRemains, next } from '../../support/nodes.ts';
import { SECOND, versionOf } from '../../support/version.ts';
import { until } from '../../support/until.ts';
import { run, STRANGER, twoDevices, yes } from './two-devices.ts';

test('apps are told of an own device of release 9ff840f, and of no other', async () => {
  const { friends, laptop } = await twoDevices();
  const app = await run(laptop);
  const outdated: unknown[] = [];
  app.events$.subscribe(({ name, peer }) => name === 'device-outdated' && outdated.push(peer));
  const { createNode } = await versionOf(SECOND);
  const transports = [friends.network.memory.transport('old')];
  await using old = await createNode({ ...newRemains('old'), transports, link: await laptop.me.link(yes) });
  await until(() => outdated.length > 0);
  await laptop.pals.block(STRANGER);
  await app.configure({ tell: 'mutuals' });
  expect(outdated).toEqual([old.id]);
  await app.close();
  expect(await next((await run(laptop)).events$, ({ name }) => name === 'device-outdated')).toMatchObject({
    peer: old.id,
  });
});
