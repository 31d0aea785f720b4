/** The faults of several devices that stay (docs/extensions/devices/known-issues.md) each tell somebody. */
import { expect, test } from '@jest/globals';
import '../../support/cheap-scrypt.ts';
import type { NodeEvent } from '../../../src/index.ts';
import { Circles } from '../items/circles.ts';
import type { Lender } from '../items/lenders.ts';

function follow({ node }: Lender, wanted: NodeEvent['type']): readonly NodeEvent[] {
  const events: NodeEvent[] = [];
  node.events$.subscribe((event) => event.type === wanted && events.push(event));
  return events;
}

test("a removal names the items whose keys the device may have, and a friend's node the replaced pal", async () => {
  const { town, ann, bob } = await new Circles().household();
  for (const id of 'ab') await ann.post(id);
  await ann.app.withdraw('offer', 'b');
  const phone = await town.secondDevice(ann, 'Phone');
  const replaced = follow(bob, 'pal-replaced');
  await town.stop(phone);
  await town.until(ann.app.close());
  const { items } = await town.until(ann.node.me.remove(phone.node.id));
  await town.settle();
  expect(items).toEqual([{ app: 'lend', mark: 'offer', key: 'a' }]);
  expect(replaced).toEqual([{ type: 'pal-replaced', peer: phone.node.id, by: [ann.node.id] }]);
});

test("adding a friend's removed device names the present ones", async () => {
  const { town, ann, bob } = await new Circles().household();
  const phone = await town.secondDevice(ann, 'Phone');
  const obsolete = follow(bob, 'pal-obsolete');
  await town.stop(phone);
  await town.until(ann.node.me.remove(phone.node.id));
  await town.settle();
  await town.until(bob.node.pals.meet(phone.node.id));
  await town.settle();
  expect(obsolete).toEqual([{ type: 'pal-obsolete', peer: phone.node.id, by: [ann.node.id] }]);
});

test('dropping a friend who has not answered the new device is reported', async () => {
  const { town, ann, mum, bob } = await new Circles().household();
  await town.stop(bob);
  const phone = await town.secondDevice(ann, 'Phone');
  const unaware = follow(phone, 'pal-unaware');
  for (const { node } of [mum, bob]) await town.until(phone.node.pals.part(node.id));
  expect(unaware).toEqual([{ type: 'pal-unaware', peer: bob.node.id }]);
});
