import { expect, test } from '@jest/globals';
import { Circles } from './circles.ts';

test('an edit under another label of `tell` reaches only the friends who have both', async () => {
  const town = new Circles();
  const [mum, ann, bob] = await town.line(['Mum', 'Ann', 'Bob'], { hops: 1 });
  await town.until(ann.node.pals.meet(mum.node.id, ['family', 'work']));
  await town.until(ann.node.pals.meet(bob.node.id, ['work']));
  for (const label of ['family', 'work']) {
    await ann.app.configure({ tell: { label } });
    await town.pass(20_000);
    await ann.post('a', `for ${label}`);
    await town.settle();
  }
  expect([mum.shown, bob.shown, bob.ended]).toEqual([['for work'], [], []]);
});
