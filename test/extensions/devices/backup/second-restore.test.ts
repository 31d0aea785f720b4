/** Ann restores a backup and removes her lost devices. Later she restores another, which knows only those. */
import { expect, test } from '@jest/globals';
import '../../../support/cheap-scrypt.ts';
import type { Backup } from '../../../../src/index.ts';
import { Circles, eventsOf } from '../../items/circles.ts';
import type { Lender } from '../../items/lenders.ts';

/** No friend keeps the device group, which would show the first restore to the second. */
const SETUP = { node: { storeForFriends: false } };

/** The laptop's backup is the later one, so the phone's lacks it. */
async function lost(hasRelay = false) {
  const town = new Circles();
  if (hasRelay) await town.startRelay();
  const { ann: phone, bob } = await town.household(hasRelay ? {} : SETUP);
  const { setup } = phone;
  const laptop = await town.secondDevice(phone, 'Laptop');
  await town.update(laptop, {});
  const ofPhone = await town.until(phone.node.me.backup());
  await town.settle();
  const ofLaptop = await town.until(laptop.node.me.backup());
  await town.settle();
  await town.stop(phone, laptop);
  const restore = async (name: string, backup: Backup, removed: readonly Lender[] = []): Promise<Lender> => {
    const next = await town.lender(name, { node: { ...setup.node, backup } });
    next.setup = setup;
    await town.until(next.node.me.confirmRestore());
    for (const { node } of removed) await town.until(next.node.me.remove(node.id));
    await town.pass(20_000);
    return next;
  };
  return { town, bob, both: [phone, laptop], ofPhone, ofLaptop, restore };
}

const devicesOf = ({ node }: Lender) => new Set(node.me.devices.map(({ id }) => id));

test('after the loss of the restored device, a friend accepts the next one from the same backup', async () => {
  const { town, bob, both, ofPhone, restore } = await lost();
  const first = await restore('First', ofPhone, both);
  await town.stop(first);
  const second = await restore('Second', ofPhone);
  await town.until(second.node.me.remove(first.node.id));
  await second.post('drill');
  await town.pass(20_000);
  expect(bob.shown).toEqual(['drill']);
  expect(bob.node.pals.targets()).not.toContain(first.node.id);
});

test.each([false, true])('the devices from two backups become one user. With a relay: %s', async (hasRelay) => {
  const { town, bob, both, ofPhone, ofLaptop, restore } = await lost(hasRelay);
  const first = await restore('First', ofLaptop, both);
  await town.stop(first);
  const second = await restore('Second', ofPhone);
  await town.start(first);
  await second.post('drill');
  await town.pass(60_000);
  const ids = new Set([first.node.id, second.node.id]);
  expect([devicesOf(first), devicesOf(second)]).toEqual([ids, ids]);
  expect([first.shown, bob.shown]).toEqual([['drill'], ['drill']]);
});

test('a device from a backup that the removal has ended refuses to publish until it is linked', async () => {
  const { town, bob, both, ofPhone, ofLaptop, restore } = await lost();
  const first = await restore('First', ofPhone, both);
  const second = await restore('Second', ofLaptop);
  expect(bob.node.pals.targets()).not.toContain(second.node.id);
  expect(eventsOf(second, 'device-removed')[0]?.reason).toContain('Link it again');
  await expect(second.post('drill')).rejects.toMatchObject({ code: 'HEARSAY_NOT_A_MEMBER' });
  const link = await town.until(first.node.me.link({ confirm: () => true }));
  await town.update(second, { node: { ...SETUP.node, link } });
  await second.post('drill');
  await town.pass(20_000);
  expect([first.shown, bob.shown]).toEqual([['drill'], ['drill']]);
});
