/** The state of an app in a group after garbage collection of the membership log. */
import { expect, jest, test } from '@jest/globals';
import { FORGET_BATCH } from '../../../src/extensions/groups/membership/v3/garbage-collection.ts';
import { V3Roster } from '../../../src/extensions/groups/membership/v3/v3-roster.ts';
import { withGossip } from '../../../src/index.ts';
import { Timed, type Device } from '../groups/support/timed.ts';

const MAX_AUTHORS = 2;

async function listAt(world: Timed, { node, trip }: Device) {
  const items: string[] = [];
  const object = { add: (item: string) => void items.push(item) };
  const shared = withGossip(object, { methods: { add: String }, reset: () => void items.splice(0), adopt: () => [] });
  return { items, app: await world.until(node.run('list', shared, { in: trip })) };
}

test("a former member's call counts after the chat of later ones was dropped", async () => {
  const { forget } = V3Roster.prototype;
  jest.spyOn(V3Roster.prototype, 'forget').mockImplementation(function (this: V3Roster, by, hasAppEntries) {
    return forget.call(this, by, hasAppEntries, MAX_AUTHORS);
  });
  const world = new Timed();
  const [ann] = await world.group('Ann');
  const { items } = await listAt(world, ann);
  const visit = async (act: (guest: Device) => Promise<unknown>): Promise<void> => {
    const guest = await (await world.device('Guest')).join(ann);
    await world.until(act(guest));
    await world.until(guest.trip.leave());
    await guest.stop();
  };
  await visit(async (guest) => (await listAt(world, guest)).app.call.add('milk'));
  for (let i = 0; i < MAX_AUTHORS + FORGET_BATCH; i += 1) await visit(({ trip }) => trip.send(i));
  await ann.say('bye');
  expect(ann.texts).not.toContain(0);
  const newcomer = await (await world.device('Bob')).join(ann);
  const atNewcomer = await listAt(world, newcomer);
  await world.settle();
  expect([items, atNewcomer.items]).toEqual([['milk'], ['milk']]);
});
