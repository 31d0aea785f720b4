/** An agent gets a message once, although several devices say it again. */
import { expect, test } from '@jest/globals';
import type { Grant } from '../../../src/extensions/groups/membership/grants.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { defineMarks, withGossip, type Agent } from '../../../src/index.ts';
import { ownerOf } from '../../../src/extensions/in-group/owner-of.ts';
import { Timed, type Device } from '../groups/support/timed.ts';

const marks = defineMarks({ note: String });

/** Runs an agent and an object with `replay: false`. Both note all that they get. */
async function appsAt(world: Timed, { node, trip }: Device, got = { agent: [] as string[], object: [] as string[] }) {
  const agent: Agent = {
    onAgent: (wire, sign) => void got.agent.push(marks.heard(wire, sign)?.data as string),
  };
  const object = { add: (item: string) => void got.object.push(item) };
  const notes = await world.until(node.run('notes', withGossip(agent, { marks }), { in: trip }));
  const shared = withGossip(object, { methods: { add: String }, replay: false });
  const list = await world.until(node.run('list', shared, { in: trip }));
  const add = async (item: string): Promise<void> => {
    got.agent.push(item);
    await world.until(Promise.all([notes.publish('note', item), list.call.add(item)]));
    await world.settle(6_000);
  };
  return { got, add, all: () => [got.agent.toSorted(), got.object.toSorted()] };
}

test.each(['is online', 'is away'])("a private group comes along into a friend's while the phone %s", async (state) => {
  const world = new Timed();
  const [[ann], [bob]] = [await world.group('Ann'), await world.group('Bob')];
  const phone = await bob.link();
  await phone.open();
  const [atAnn, atBob] = [await appsAt(world, ann), await appsAt(world, bob)];
  let atPhone = await appsAt(world, phone);
  await atBob.add('b');
  await atPhone.add('p');
  if (state === 'is away') await phone.stop();
  await bob.join(ann);
  await atAnn.add('a');
  if (state === 'is away') atPhone = await appsAt(world, await phone.start(), atPhone.got);
  await world.settle();
  for (const { all } of [atAnn, atBob, atPhone]) expect(all()).toEqual(Array(2).fill(['a', 'b', 'p']));
});

test('two private groups of one person are merged', async () => {
  const world = new Timed();
  const [[laptop], [tablet]] = [await world.group('Ann'), await world.group('Ann')];
  const [atLaptop, before] = [await appsAt(world, laptop), await appsAt(world, tablet)];
  await atLaptop.add('l');
  await before.add('t');
  await tablet.stop();
  const atTablet = await appsAt(world, await tablet.start({ link: await laptop.newLink() }), before.got);
  await world.settle();
  for (const { all } of [atLaptop, atTablet]) expect(all()).toEqual(Array(2).fill(['l', 't']));
});

test('a device repairs its log after running on an old copy of its data', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const atAnn = await appsAt(world, ann);
  await (await appsAt(world, bob)).add('first');
  await bob.stop();
  const copy = await bob.copyOfStore();
  await (await appsAt(world, await bob.start())).add('lost');
  for (const one of [ann, bob]) await one.stop();
  bob.store = copy;
  const atBob = await appsAt(world, await bob.start());
  await atBob.add('again');
  await appsAt(world, await ann.start(), atAnn.got);
  await world.settle(120_000);
  expect(atAnn.all()).toEqual(Array(2).fill(['again', 'first', 'lost']));
  expect(atBob.all()).toEqual(Array(2).fill(['again', 'lost']));
});

test("a device writes for its owner before it has agreed, unless it is somebody's own person already", () => {
  const [ann, bob, phone] = ['ann', 'bob', 'phone'] as [PeerId, PeerId, PeerId];
  const grant = (id: string, device: PeerId, under: Grant | undefined, isOwn: boolean): Grant => ({
    ...{ id, device, under, isOwn },
    ...{ person: id, isOpen: true },
  });
  const first = grant('1', ann, undefined, false);
  const second = grant('2', bob, first, false);
  const grants = [first, second, grant('3', phone, second, true), grant('4', bob, first, true)];
  expect([ann, bob, phone].map((device) => ownerOf({ members: new Map(), grants }, device))).toEqual([ann, bob, bob]);
});
