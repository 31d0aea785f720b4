/** Personal links beside members, and at a relay, of release 0.4. */
import { expect, test } from '@jest/globals';
import { FIFTH, FOURTH, versionOf } from '../../../../support/version.ts';
import { Family } from './family.ts';

test('members of 0.4 see one Bob, converge, and hand his link their keys', async () => {
  const { startNode } = await versionOf(FOURTH, 'node/node');
  const family = await Family.start({}, startNode);
  const ann = await family.ann();
  const dad = await family.opener(await family.until(ann.board.invite()), { name: 'Dad' }, startNode);
  await (await family.opener(await family.until(dad.board.invite()), { name: 'Eve' }, startNode)).leave();
  await dad.leave();
  const link = await ann.invite('Bob');
  await ann.stop();
  await expect(family.opener(link, {}, startNode)).rejects.toThrow('Update hearsay');
  for (const text of ['eggs', 'jam']) {
    const bob = await family.opener(link);
    await bob.say(text);
    await bob.leave();
  }
  await dad.visit(async () => (await dad.remove('Eve'), dad.say('rice')));
  const bob = await (await family.opener(link)).leave();
  await ann.visit();
  for (const { names, texts } of [ann, dad, bob])
    expect([names, texts]).toEqual([
      ['Ann', 'Bob', 'Dad'],
      ['milk', 'eggs', 'jam', 'rice'],
    ]);
  // That opener has completed the store that 0.4 began with a summary alone.
  await family.passDays(20);
  await dad.visit();
  await family.passDays(20);
  expect((await family.opener(link)).texts).toEqual(ann.texts);
});

test.each([
  ['this release', 40],
  ['0.5', 20],
])('at a relay of %s, a member of 0.5 finishes an upload that broke off %i days ago', async (release, days) => {
  const { startNode } = await versionOf(FIFTH, 'node/node');
  const family = await Family.start({}, release === '0.5' ? startNode : undefined);
  const ann = await family.ann();
  const link = await ann.invite('Bob');
  await ann.invite('Eve');
  const bob = await (await family.opener(link, {}, startNode)).leave();
  for (let i = 0; i < 40; i += 1) await ann.say(String(i).repeat(25_000));
  await family.pass();
  await ann.remove('Eve');
  await ann.say('last');
  await family.pass(600);
  expect(ann.board.keepers).toMatchObject([{ hasAll: false }]);
  await family.relay.stop();
  await ann.stop();
  await family.passDays(days);
  expect(await bob.visit(async () => bob.texts.length)).toBe(42);
  await family.passDays(40);
  expect((await family.opener(link)).texts).toHaveLength(42);
});
