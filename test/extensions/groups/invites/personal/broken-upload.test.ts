/** A personal link needs the whole history at the relay, also after a key rotation whose upload broke off. */
import { expect, test } from '@jest/globals';
import { Family } from './family.ts';

test('a member finishes an upload that broke off 40 days ago', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  const link = await ann.invite('Bob');
  await ann.invite('Eve');
  const bob = await (await family.opener(link)).leave();
  for (let i = 0; i < 40; i += 1) await ann.say(String(i).repeat(25_000));
  await family.pass();
  await ann.remove('Eve');
  await ann.say('last');
  await family.pass(600);
  expect(ann.board.keepers).toMatchObject([{ hasAll: false }]);
  await family.relay.stop();
  await ann.stop();
  await family.passDays(40);
  expect(await bob.visit(async () => bob.texts.length)).toBe(42);
  await family.passDays(40);
  expect((await family.opener(link)).texts).toHaveLength(42);
});
