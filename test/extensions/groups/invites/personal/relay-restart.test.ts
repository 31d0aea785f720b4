import { expect, test } from '@jest/globals';
import { Family } from './family.ts';

test.each([2_000, 30_000, 100_000])('members meet as soon as both are back after an outage of %i ms', async (ms) => {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await ann.invite('Bob'));
  const online = () => [ann.person('Bob').online, bob.person('Ann').online];
  await family.pass();
  expect(online()).toEqual([true, true]);
  await family.relay.stop();
  await family.pass(ms);
  await family.relay.start();
  while ([ann, bob].some(({ node }) => node.addresses.length === 0)) await family.pass(200);
  await family.pass(3_000);
  expect(online()).toEqual([true, true]);
});
