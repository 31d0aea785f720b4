/** Ann removes Bob while she is offline, and returns. Cat stays connected to the relay. */
import { expect, test } from '@jest/globals';
import { Family, RELAY, type Storage } from './family.ts';

/** Less than a tick, so nothing that happens within it has waited for a timer. */
const AT_ONCE_MS = 2_000;

async function annWithBob(family: Family): Promise<Storage> {
  const ann = await family.ann();
  await (await family.opener(await ann.invite('Bob'))).leave();
  return ann;
}

async function removeBob(ann: Storage, keepers: readonly string[]): Promise<void> {
  await (await ann.start({ keepers })).open();
  await ann.remove('Bob');
  await ann.stop();
}

test('a device that has rotated the key without the relay in `keepers` reads the earlier store later', async () => {
  const family = await Family.start();
  const ann = await annWithBob(family);
  const cat = await family.opener(await ann.invite('Cat'));
  await ann.leave();
  await cat.say('tea');
  await cat.leave();
  await removeBob(ann, []);
  await (await ann.start()).open();
  await family.pass(AT_ONCE_MS);
  expect(ann.texts).toEqual(['milk', 'tea']);
});

test.each([
  { relay: 'omitted', keepers: [] },
  { relay: 'unreachable', keepers: [RELAY] },
])('with the relay $relay, a removal reaches a device that the remover did not know of', async ({ keepers }) => {
  const family = await Family.start();
  const ann = await annWithBob(family);
  const link = await ann.invite('Cat');
  await ann.leave();
  const cat = await family.opener(link);
  await family.pass();
  await family.relay.stop();
  await removeBob(ann, keepers);
  await family.relay.start();
  await family.pass(120_000);
  expect(cat.names).toEqual(['Ann', 'Bob', 'Cat']);
  await (await ann.start()).open();
  await family.pass(AT_ONCE_MS);
  expect([cat.names, cat.epoch]).toEqual([['Ann', 'Cat'], ann.epoch]);
});
