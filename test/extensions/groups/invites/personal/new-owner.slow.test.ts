/** Personal links after the owner has changed. */
import { expect, test } from '@jest/globals';
import { Family, type Storage } from './family.ts';

const ownerAt = ({ board }: Storage) => board.people.find(({ role }) => role === 'owner')?.name;

/** Ann is the owner. She, Bob and Cat are online. */
async function three() {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await ann.invite('Bob'));
  const cat = await family.opener(await ann.invite('Cat'));
  await family.pass();
  const replaceAnn = async (): Promise<void> => {
    await ann.leave();
    await family.until(bob.board.takeOver());
    await bob.remove('Ann');
    await bob.say('eggs');
  };
  return { family, ann, bob, cat, replaceAnn };
}

test.each(['takeover', 'handover'])('links from before and after a %s open, without the first owner', async (how) => {
  const { family, ann, bob, cat } = await three();
  await cat.stop();
  const before = await bob.invite(bob.me);
  await family.until(how === 'takeover' ? bob.board.takeOver() : ann.board.handOver(ann.person('Bob').id));
  await ann.leave();
  await bob.remove('Ann');
  await bob.say('eggs');
  const after = await bob.invite('Dan');
  await bob.leave();
  for (const link of [before, after]) {
    const opener = await (await family.opener(link)).leave();
    await opener.visit();
    expect([ownerAt(opener), opener.names, opener.texts]).toEqual(['Bob', ['Bob', 'Cat', 'Dan'], ['milk', 'eggs']]);
  }
});

test('a link whose person has not followed a takeover lets its opener decide', async () => {
  const { family, bob, cat, replaceAnn } = await three();
  const link = await cat.invite(cat.me);
  await cat.leave();
  await replaceAnn();
  await bob.leave();
  const again = await family.opener(link);
  expect([ownerAt(again), again.board.proposals.length]).toEqual(['Ann', 1]);
  await family.until(again.board.follow(again.person('Bob').id));
  await family.pass();
  expect([ownerAt(again), again.texts]).toEqual(['Bob', ['milk', 'eggs']]);
});

test('of two rival owners, an opener follows the one whom the maker of its link follows', async () => {
  const { family, ann, bob, cat } = await three();
  await family.until(Promise.all([bob.board.takeOver(), cat.board.takeOver()]));
  await family.pass();
  const owners = [];
  for (const maker of [ann, bob, cat])
    owners.push(ownerAt(await family.opener(await maker.invite(`Friend of ${maker.node.name}`))));
  expect(owners).toEqual(['Ann', 'Bob', 'Cat']);
});

test.each(['knows of its removal', 'has missed its removal', 'has left'])(
  'a device that %s returns under the new owner',
  async (how) => {
    const { family, ann, bob, cat, replaceAnn } = await three();
    if (how === 'has missed its removal') await cat.stop();
    await (how === 'has left' ? family.until(cat.board.leave({ everywhere: true })) : ann.remove('Cat'));
    await cat.leave();
    await replaceAnn();
    const link = await bob.invite('Cat');
    await bob.leave();
    await (await cat.start()).accept(link);
    await cat.leave();
    await cat.visit(() => cat.say('back'));
    await bob.visit();
    expect([ownerAt(cat), cat.texts, bob.texts.at(-1)]).toEqual(['Bob', ['milk', 'eggs', 'back'], 'back']);
  },
);

test("a member who opens a rival's link keeps its owner", async () => {
  const { family, bob, cat } = await three();
  await cat.stop();
  await family.until(bob.board.takeOver());
  const link = await bob.invite('Dan');
  await (await cat.start()).accept(link);
  await family.pass();
  expect([cat.me.name, ownerAt(cat), cat.board.proposals.length]).toEqual(['Cat', 'Ann', 1]);
});

test('the lost device of the first owner returns once it follows the takeover', async () => {
  const { family, ann, bob, cat, replaceAnn } = await three();
  await cat.stop();
  await replaceAnn();
  const link = await bob.invite('Anna');
  await bob.leave();
  await (await ann.start()).accept(link);
  expect([ownerAt(ann), ann.board.proposals.length]).toEqual(['Ann', 1]);
  await family.until(ann.board.follow(ann.person('Bob').id));
  await expect(ann.accept(link)).rejects.toThrow('Ask for a new one');
  await ann.accept(await bob.visit(() => bob.invite('Ann')));
  expect([ownerAt(ann), ann.texts]).toEqual(['Bob', ['milk', 'eggs']]);
});
