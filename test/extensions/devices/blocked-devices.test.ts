import { expect, test } from '@jest/globals';
import { Town } from '../items/lenders.ts';

test("a new device blocks the devices that a person has added since the user's block", async () => {
  const town = new Town();
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  await town.until(ann.node.pals.block(bob.node.id));
  const tablet = await town.secondDevice(bob, 'tablet');
  await town.stop(bob, tablet);
  const phone = await town.secondDevice(ann, 'phone');
  expect(phone.node.pals.blocked()).toEqual([bob.node.id, tablet.node.id].sort());
  await town.until(ann.node.pals.unblock(bob.node.id));
  await town.settle();
  expect(phone.node.pals.blocked()).toEqual([]);
});

test.each([0, 1])(
  "a new device blocks, unblocks and drops a friend's devices before it meets any, by id %i",
  async (at) => {
    const town = new Town();
    const [cat, ann, bob] = await town.line(['Cat', 'Ann', 'Bob']);
    const [tablet, lost] = [await town.secondDevice(bob, 'tablet'), await town.secondDevice(bob, 'lost')];
    await town.stop(lost);
    await town.until(bob.node.me.remove(lost.node.id));
    await town.settle();
    await town.stop(bob, tablet);
    if (at === 1) await town.stop(ann).then(() => town.start(ann));
    const { pals } = (await town.secondDevice(ann, 'phone')).node;
    await town.stop(ann);
    const his = [bob.node.id, tablet.node.id];
    await town.until(pals.block(his[at]!));
    expect(pals.blocked()).toEqual(his.toSorted());
    await town.until(pals.unblock(his[at]!));
    await town.until(pals.part(his[at]!));
    expect([pals.blocked(), pals.people().map(({ id }) => id)]).toEqual([[], [cat.node.id]]);
  },
);
