/** A friend or a label that the user dropped stays dropped, whatever a device that was off does meanwhile. */
import { expect, jest, test } from '@jest/globals';
import { SharedMap } from '../../../src/extensions/groups/sync/shared-map.ts';
import { Timed, type Device } from '../groups/support/timed.ts';

const labelsAt = ({ node }: Device): readonly string[] => node.pals.people().map(({ lists }) => lists.join());

/** Bob is in Ann's family, and her phone is off. */
async function family(): Promise<{ world: Timed; laptop: Device; phone: Device; bob: Device }> {
  const world = new Timed();
  const [laptop, bob] = [await world.device('Ann'), await world.device('Bob')];
  await laptop.befriend(bob);
  await world.until(laptop.node.pals.meet(bob.id, ['family']));
  const phone = await laptop.link();
  await phone.stop();
  return { world, laptop, phone, bob };
}

/** The phone runs before it hears of the laptop's change. */
async function apart(world: Timed, laptop: Device, phone: Device, act?: () => Promise<void>): Promise<void> {
  await world.settle();
  await laptop.stop();
  await phone.start();
  await act?.();
  await world.settle();
  await laptop.start();
  await world.settle();
}

test.each([
  ['friend', undefined, []],
  ['label', ['family'], ['']],
])('a dropped %s does not return by a device that the friend links meanwhile', async (_what, lists, left) => {
  const { world, laptop, phone, bob } = await family();
  await world.until(laptop.node.pals.part(bob.id, lists));
  const tablet = await bob.link();
  await apart(world, laptop, phone);
  expect([labelsAt(laptop), labelsAt(phone)]).toEqual([left, left]);
  await world.until(phone.node.pals.meet(tablet.id, ['family']));
  await world.settle();
  for (const { node } of [laptop, phone]) expect(node.pals.targets('family')).toContain(tablet.id);
});

test.each([
  ['friend', undefined, []],
  ['label', ['family'], ['a,b']],
])('a dropped %s outvotes more changes that another device makes apart', async (_what, lists, left) => {
  const { world, laptop, phone, bob } = await family();
  await world.until(laptop.node.pals.part(bob.id, lists));
  await apart(world, laptop, phone, async () => {
    for (const label of ['a', 'b']) await world.until(phone.node.pals.meet(bob.id, [label])).then(() => world.settle());
  });
  expect([labelsAt(laptop), labelsAt(phone)]).toEqual([left, left]);
});

test.each([
  ['', false],
  [', also after the friendship was renewed', true],
])('two devices that label a friend apart keep both labels, and not a removed one%s', async (_, isRenewed) => {
  const { world, laptop, phone, bob } = await family();
  if (isRenewed) {
    await world.until(laptop.node.pals.part(bob.id));
    await world.until(laptop.node.pals.meet(bob.id, ['family']));
    await apart(world, laptop, phone);
    await phone.stop();
  }
  await world.until(laptop.node.pals.meet(bob.id, ['work']));
  await world.until(laptop.node.pals.part(bob.id, ['family']));
  await apart(world, laptop, phone, () => world.until(phone.node.pals.meet(bob.id, ['choir'])));
  for (const { node } of [laptop, phone]) expect(node.pals.lists().toSorted()).toEqual(['choir', 'work']);
});

test('a device that has missed the end and the renewal of a friendship does not bring its labels back', async () => {
  const { world, laptop, phone, bob } = await family();
  await world.until(laptop.node.pals.part(bob.id));
  await world.until(laptop.node.pals.meet(bob.id));
  await apart(world, laptop, phone);
  expect([labelsAt(laptop), labelsAt(phone)]).toEqual([[''], ['']]);
});

test('a friend stays one on the new device after losing the one that it inherited from', async () => {
  const { world, laptop, phone, bob } = await family();
  const tablet = await bob.link();
  await world.until(tablet.node.me.remove(bob.id));
  await apart(world, laptop, phone);
  for (const { node } of [laptop, phone]) expect(node.pals.targets('family')).toEqual([tablet.id]);
});

test('a friend who is dropped while the map is full stays away, and other devices follow once it has room', async () => {
  const { world, laptop, phone, bob } = await family();
  const put = jest.spyOn(SharedMap.prototype, 'put').mockImplementation((values) => Object.keys(values).length === 0);
  try {
    await world.until(laptop.node.pals.part(bob.id));
    await apart(world, laptop, phone);
    expect(labelsAt(laptop)).toEqual([]);
  } finally {
    put.mockRestore();
  }
  await phone.stop();
  await apart(world, laptop, phone);
  expect([labelsAt(laptop), labelsAt(phone)]).toEqual([[], []]);
});

test('`person` of a friend stays when they link a device and remove their first one', async () => {
  const { world, laptop, bob } = await family();
  const person = bob.id;
  expect(laptop.node.pals.people()).toMatchObject([{ id: person, person }]);
  const tablet = await bob.link();
  await world.until(tablet.node.me.remove(person));
  await world.settle();
  expect(laptop.node.pals.people()).toMatchObject([{ id: tablet.id, person }]);
  await laptop.stop();
  await laptop.start();
  expect(laptop.node.pals.people()).toMatchObject([{ id: tablet.id, person }]);
});

test('`part` rejects if the disk fails before the other devices can learn of it, and can be repeated', async () => {
  const { world, laptop, phone, bob } = await family();
  await world.settle();
  const batch = jest.spyOn(laptop.store as { batch(): unknown }, 'batch');
  const failing = laptop.node.pals.changes$.subscribe(({ type }) => {
    if (type === 'part') batch.mockImplementation(() => Promise.reject(new Error('disk full')));
  });
  await expect(world.until(laptop.node.pals.part(bob.id))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  failing.unsubscribe();
  batch.mockRestore();
  await world.settle();
  await world.until(laptop.node.pals.part(bob.id));
  await apart(world, laptop, phone);
  expect([labelsAt(laptop), labelsAt(phone)]).toEqual([[], []]);
});
