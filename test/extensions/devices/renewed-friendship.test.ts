/** Bob drops Ann, who has two devices, and adds one of them again. */
import { expect, test } from '@jest/globals';
import '../../support/cheap-scrypt.ts';
import { Correspondents } from '../items/correspondents.ts';

async function afterDrop() {
  const town = new Correspondents();
  await town.relay.start();
  const node = { outbox: true, keepers: [town.relay.url] };
  const [phone, bob] = await town.line(['Ann', 'Bob'], { node });
  const link = await town.until(phone.node.me.link({ confirm: () => true }));
  const laptop = await town.lender('Laptop', { node: { ...node, link } });
  laptop.setup = { node };
  await town.pass(20_000);
  await town.until(bob.node.pals.part(phone.node.id));
  await town.settle();
  return { town, phone, laptop, bob };
}

test.each(['meet', 'an invite'])('after %s, the other device gets his next item', async (way) => {
  const { town, phone, laptop, bob } = await afterDrop();
  await (way === 'meet' ? town.until(bob.node.pals.meet(phone.node.id)) : town.befriend(phone, bob));
  await town.settle();
  await town.stop(phone);
  await bob.post('saw');
  await town.pass(20_000);
  expect(laptop.shown).toEqual(['saw']);
});

test('the other device returns although the two are never online together', async () => {
  const { town, phone, laptop, bob } = await afterDrop();
  await town.stop(phone, laptop, bob);
  await town.visit(bob, () => bob.node.pals.meet(phone.node.id));
  await town.visit(phone);
  await town.visit(bob, () => expect(bob.node.pals.targets()).toContain(laptop.node.id));
});

test('a device that was removed meanwhile does not return', async () => {
  const { town, phone, laptop, bob } = await afterDrop();
  await town.stop(laptop, bob);
  await town.until(phone.node.me.remove(laptop.node.id));
  await town.stop(phone);
  await town.visit(bob, () => bob.node.pals.meet(phone.node.id));
  for (const one of [laptop, bob, phone]) await town.visit(one);
  await town.visit(bob, () => expect(bob.node.pals.targets()).toEqual([phone.node.id]));
});
