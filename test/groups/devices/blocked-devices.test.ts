import { expect, test } from '@jest/globals';
import { Town } from '../../wrapper/items/lenders.ts';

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
