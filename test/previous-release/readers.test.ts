/** Blocks, readers' names, `onWatch` and a message's life, with the previous release as friend, device or relay. */
import { expect, test } from '@jest/globals';
import { refuse } from '../../src/index.ts';
import { Village } from '../extensions/outbox/village.ts';
import { chatOf } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, today } from './mixed-network.ts';

const previous = BOTH_ROLES[0]![2];

test('a block ends her item at a friend on the previous release, and at his friend', async () => {
  const network = new MixedNetwork();
  const ann = await network.device(today, 'Ann');
  const [bob, cat] = [await network.device(previous, 'Bob'), await network.device(previous, 'Cat')];
  for (const other of [ann, cat]) await network.befriend(bob, other);
  const [atAnn, atBob, atCat] = [await chatOf(ann, { hops: 2 }), await chatOf(bob), await chatOf(cat)];
  await network.settle(atAnn.offer('tent'));
  expect(atCat.offers()).toEqual({ tent: 'tent' });
  await network.settle(ann.node.pals.block(bob.id));
  expect([atAnn.offers(), atBob.offers(), atCat.offers()]).toEqual([{ tent: 'tent' }, {}, {}]);
});

test.each([
  ...BOTH_ROLES.map((roles) => ['a link', ...roles] as const),
  ...BOTH_ROLES.map((roles) => ['outboxes', ...roles] as const),
])(
  'over %s, the line of her laptop on %s reaches a friend through her phone on the other',
  async (route, _, one, other) => {
    const network = new MixedNetwork();
    await network.relay(previous);
    const options = route === 'outboxes' ? { outbox: true, keepers: ['memory://relay'] } : {};
    const [laptop, bob] = [await network.device(one, 'Ann', options), await network.device(previous, 'Bob')];
    await network.befriend(laptop, bob);
    const link = await network.until(laptop.node.me.link({ confirm: () => true }));
    const phone = await network.device(other, 'phone', { ...options, link });
    const [onLaptop] = [await chatOf(laptop), await chatOf(phone), await chatOf(bob)];
    await network.settle();
    for (const device of [bob, phone]) await device.stop();
    await network.settle(onLaptop.say('short', 'long'.padEnd(5_000)));
    if (route === 'outboxes') await laptop.stop();
    const onPhone = await chatOf(await phone.start());
    await network.settle();
    await laptop.stop();
    const atBob = await chatOf(await bob.start());
    await network.settle();
    for (const { got } of [onPhone, atBob]) expect(got.map((line) => line.trim())).toEqual(['short', 'long']);
    // The laptop has closed with lines that Bob had yet to get.
    laptop.problems.length = 0;
  },
);

test('a friend whom the previous release has accepted is asked about again after the update', async () => {
  const { village, ann, bob } = await Village.of('ann-bob');
  await village.visit(ann, () => ann.say('welcome'), { onWatch: () => [] });
  ann.update({ onWatch: () => refuse('members only') });
  await village.visit(ann, () => ann.say('for members'));
  await village.visit(bob);
  expect(bob.heard).toEqual(['welcome']);
});

test('her lines wait for months at a relay, and for a friend, on the previous release', async () => {
  const { village, ann, bob } = await Village.of('ann-bob');
  ann.update();
  await village.visit(ann, () => ann.say('short', 'long'.padEnd(5_000)));
  for (const days of [200, 3]) {
    await village.skipDays(days);
    await village.visit(ann);
  }
  await village.visit(bob);
  expect([bob.heard, bob.losses]).toEqual([['short', 'long'], []]);
});

test.each(BOTH_ROLES)(
  "a friend's new phone gets the lines of the outbox and of the link, if their author runs %s",
  async (_, author, reader) => {
    const network = new MixedNetwork();
    await network.relay(previous);
    const options = { outbox: true, keepers: ['memory://relay'] };
    const [bob, laptop] = [await network.device(author, 'Bob', options), await network.device(reader, 'Cat', options)];
    await network.befriend(bob, laptop);
    const [atBob] = [await chatOf(bob), await chatOf(laptop)];
    await network.settle();
    await laptop.stop();
    await network.settle(atBob.say('first'));
    await chatOf(await laptop.start());
    const link = await network.until(laptop.node.me.link({ confirm: () => true }));
    const onPhone = await chatOf(await network.device(reader, 'phone', { ...options, link }));
    await network.settle();
    await network.settle(atBob.say('second'));
    // The previous release hands no envelopes over.
    expect(onPhone.got).toEqual(author === today ? ['first', 'second'] : ['second']);
  },
);

test('a friend and a device on the previous release follow her item to its new key', async () => {
  const network = new MixedNetwork();
  const [ann, bob] = [await network.device(today, 'Ann'), await network.device(previous, 'Bob')];
  await network.befriend(ann, bob);
  const linked = async (name: string) =>
    network.device(previous, name, { link: await network.until(ann.node.me.link({ confirm: () => true })) });
  const [phone, tablet] = [await linked('phone'), await linked('tablet')];
  const [atAnn, atBob, onTablet] = [await chatOf(ann), await chatOf(bob), await chatOf(tablet)];
  await chatOf(phone);
  await network.settle(atAnn.offer('tent'));
  const addresses = () => atBob.app.items('offer').map(({ address }) => address);
  const before = addresses();
  await phone.stop();
  await network.settle(ann.node.me.remove(phone.id, { revoke: true }));
  expect(addresses()).toEqual([expect.not.stringMatching(before[0]!)]);
  await network.settle(onTablet.app.withdraw('offer', 'tent'));
  expect([atAnn.offers(), atBob.offers()]).toEqual([{}, {}]);
});
