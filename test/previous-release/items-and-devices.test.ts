/** The defaults of items, devices and backups, with the previous release as the friend or the other device. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { chatOf } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, printed, today, type Device } from './mixed-network.ts';

const [, , previous] = BOTH_ROLES[0]!;

async function household(ofLaptop = previous, ofPhone = today) {
  const network = new MixedNetwork();
  const [laptop, bob] = [await network.device(ofLaptop, 'Ann'), await network.device(previous, 'Bob')];
  await network.befriend(laptop, bob);
  const link = await network.until(laptop.node.me.link({ confirm: () => true }));
  const phone = await network.device(ofPhone, 'phone', { link });
  await network.settle();
  return { network, laptop, phone, bob };
}

const takeProblems = ({ problems }: Device): readonly string[] => problems.splice(0).map(({ name }) => name);

test('an edit keeps a field that only the other device and the friend declare', async () => {
  const { network, laptop, phone, bob } = await household();
  const schema = z.object({ id: z.string(), what: z.string(), price: z.number().optional() });
  const priced = (device: Device) => {
    const marks = device.release.defineMarks({ offer: { schema, signed: true, key: 'id', ttlMs: 86_400_000 } });
    return device.run('chat', device.release.withGossip({}, { marks }));
  };
  const [onLaptop, atBob, onPhone] = [await priced(laptop), await priced(bob), await chatOf(phone)];
  await network.settle(onLaptop.publish('offer', { id: 'tent', what: 'tent', price: 5 }));
  await network.settle(onPhone.offer('tent', 'taken'));
  expect(atBob.items('offer').map(({ data }) => data)).toEqual([{ id: 'tent', what: 'taken', price: 5 }]);
});

describe.each(BOTH_ROLES)('a friend on %s whose app has no keyed mark', (_, ofBob, ofOthers) => {
  test('leaves no reader with a withdrawn item', async () => {
    const network = new MixedNetwork();
    const [ann, bob] = [await network.device(ofOthers, 'Ann'), await network.device(ofBob, 'Bob')];
    const cat = await network.device(ofOthers, 'Cat');
    for (const other of [ann, cat]) await network.befriend(bob, other);
    const [anns, cats] = [await chatOf(ann, { hops: 2 }), await chatOf(cat, { hops: 2 })];
    await bob.run('chat', ofBob.withGossip({}, { marks: ofBob.defineMarks({ line: z.string() }), hops: 2 }));
    await network.settle(anns.offer('tent'));
    expect(cats.offers()).toEqual(ofBob === today ? {} : { tent: 'tent' });
    await network.settle(anns.app.withdraw('offer', 'tent'));
    expect([cats.offers(), takeProblems(bob).includes('dropped')]).toEqual([{}, ofBob === today]);
    printed.splice(0);
  });
});

test("today's device keeps its label when the other overwrites it, but not past the end of the friendship", async () => {
  const { network, laptop, phone, bob } = await household();
  const apart = async (onPhone: () => Promise<unknown>, ...onLaptop: readonly (() => Promise<unknown>)[]) => {
    await laptop.stop();
    await network.settle(onPhone());
    await phone.stop();
    await laptop.start();
    for (const act of onLaptop) await network.settle(act());
    await phone.start();
    await network.settle();
    return [laptop, phone].map(({ node }) => node.pals.lists().toSorted().join());
  };
  const label =
    (device: Device, ...labels: string[]) =>
    () =>
      device.node.pals.meet(bob.id, labels);
  // The second write wins in the map, whichever id is lower.
  expect(await apart(label(phone, 'family'), label(laptop, 'a'), label(laptop, 'b'))).toEqual([
    'a,b,family',
    'a,b,family',
  ]);
  expect(await apart(label(phone), () => laptop.node.pals.part(bob.id), label(laptop))).toEqual(['', '']);
});
