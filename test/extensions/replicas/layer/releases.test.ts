import { expect, test } from '@jest/globals';
import { startNode } from '../../../../src/node/node.ts';
import { Timed } from '../../groups/support/timed.ts';
import { THIRD, versionOf } from '../../../support/version.ts';
import { List } from '../object/shared.ts';
import { FORMS, wordsIn } from './forms.ts';

test.each(FORMS)('a node of 0.3 forwards the calls of %s, and applies them after its update', async (form) => {
  const [world, list] = [new Timed(), new List()];
  let start = (await versionOf(THIRD, 'node/node')).startNode;
  const [ann, bob, cat] = [
    await world.device('Ann'),
    await world.device('Bob', {}, (given) => start(given)),
    await world.device('Cat'),
  ];
  const [hers, his, cats] = [wordsIn(form, { hops: 2 }), wordsIn(form), wordsIn(form)];
  await bob.node.run('app', (await versionOf(THIRD)).withGossip(list, { methods: { addOnce: String } }));
  await world.until(Promise.all([ann.node.run('app', hers.agent), cat.node.run('app', cats.agent)]));
  for (const friend of [ann, cat]) await friend.befriend(bob);
  await world.settle();
  hers.add('new');
  await world.settle();
  expect([list.items, cats.all()]).toEqual([[], ['new']]);
  for (const device of [ann, bob, cat]) await device.stop();
  start = startNode;
  await world.until((await bob.start()).node.run('app', his.agent));
  await world.settle();
  expect(his.all()).toEqual(['new']);
});
