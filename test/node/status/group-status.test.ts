import { expect, test } from '@jest/globals';
import { lastValueFrom, toArray } from 'rxjs';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { befriend } from '../../support/nodes.ts';
import { People, runList } from './lists.ts';

async function members() {
  const people = new People();
  const [ann, bob] = [await people.node('Ann'), await people.node('Bob')];
  const trip = await ann.group('trip');
  await people.until(bob.accept(await trip.invite()));
  const again = async ({ name, remains }: typeof ann) => {
    const node = await people.node(name, remains);
    return { node, ...(await runList(node, await node.group('trip'))) };
  };
  return { people, ann, bob, trip, again };
}

test('a sole member is caught up, and each app counts only its own messages', async () => {
  const ann = await new People().node('Ann');
  const trip = await ann.group('trip');
  const { app } = await runList(ann, trip);
  const agent = await ann.run('feed', withGossip({}, { marks: defineMarks({ note: String }) }), { in: trip });
  const all = lastValueFrom(app.status$.pipe(toArray()));
  await Promise.all([trip.send('hi'), agent.publish('note', 'a'), agent.publish('note', 'b'), app.call.add('milk')]);
  expect([app.status.unconfirmed, agent.status.unconfirmed]).toEqual([1, 2]);
  await app.close();
  expect(await all).toEqual(
    [0, 1].map((unconfirmed) => ({ connection: 'offline', online: [], unconfirmed, isCaughtUp: true })),
  );
});

test('a member confirms calls without running the app, and a restart keeps the count', async () => {
  const { people, ann, bob, trip, again } = await members();
  const { app, add } = await runList(ann, trip);
  await people.reaches(app, { online: [{ id: bob.id, name: 'Bob' }], isCaughtUp: true });
  await add(3);
  await people.reaches(app, { unconfirmed: 0 });
  await people.until(bob.close());
  await add(2);
  await people.reaches(app, { online: [], unconfirmed: 2, isCaughtUp: true });
  await people.until(ann.close());
  const later = await again(ann);
  expect(later.app.status).toEqual({ connection: expect.any(String), online: [], unconfirmed: 2, isCaughtUp: false });
  await again(bob);
  await people.reaches(later.app, { unconfirmed: 0, isCaughtUp: true });
});

test('a member who returns is caught up only once the view shows all calls', async () => {
  const { people, ann, bob, trip, again } = await members();
  await people.until(bob.close());
  await (await runList(ann, trip)).add(1_500);
  await people.until(ann.close());
  const shown = (await again(bob)).shownWhenCaughtUp();
  await again(ann);
  expect(await people.until(shown)).toBe(1_500);
});

test('a keeper confirms calls, and lets a member catch up while nobody else is online', async () => {
  const { people, ann, bob, trip, again } = await members();
  const keeper = await people.node('Keeper', undefined, { storeForFriends: true });
  for (const member of [ann, bob]) await people.until(befriend(keeper, member));
  await people.pass(20_000);
  await people.until(bob.close());
  const { app, add } = await runList(ann, trip);
  await add(5);
  await people.reaches(app, { unconfirmed: 0 });
  await people.until(Promise.all([ann.close(), keeper.close()]));
  const alone = await again(ann);
  expect(alone.app.status.unconfirmed).toBe(0);
  await people.until(alone.node.close());
  const shown = (await again(bob)).shownWhenCaughtUp();
  await people.node('Keeper', keeper.remains, { storeForFriends: true });
  expect(await people.until(shown)).toBe(5);
});
