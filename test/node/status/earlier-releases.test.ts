import { expect, test } from '@jest/globals';
import { befriend, newRemains } from '../../support/nodes.ts';
import { FIRST, SECOND, THIRD, versionOf } from '../../support/version.ts';
import { People, runList } from './lists.ts';

async function pair(commit: string) {
  const [people, remains, { createNode, withGossip }] = [new People(), newRemains('Old'), await versionOf(commit)];
  const transports = [people.network.memory.transport('Old')];
  const old = await createNode({ ...remains, name: 'Old', clock: people.clock, transports });
  const ann = await people.node('Ann');
  await people.until(befriend(old, ann));
  return { people, remains, withGossip, old, ann };
}

test.each([FIRST, SECOND, THIRD])('a friend on %s ignores names', async (commit) => {
  const { people, old, ann } = await pair(commit);
  const events: unknown[] = [];
  for (const { events$ } of [old, ann]) events$.subscribe((event) => events.push(event));
  await ann.rename('Anna');
  await people.pass(2_000);
  expect([events, old.pals.mutuals(), ann.peers]).toEqual([[], [ann.id], [old.id]]);
  await people.until(old.close());
});

test('an object catches up with a friend on 0.3, who confirms its calls, and counts its own after the update', async () => {
  const { people, remains, withGossip, old, ann } = await pair(THIRD);
  await (await runList(old, undefined, {}, withGossip)).add(2_200);
  const { app, add, shownWhenCaughtUp } = await runList(ann);
  expect(await people.until(shownWhenCaughtUp())).toBe(2_200);
  await add(1);
  await people.reaches(app, { online: [{ id: old.id, name: old.id.slice(0, 8) }], unconfirmed: 0 });
  await people.until(old.close());
  const updated = await runList(await people.node('Old', remains));
  expect(updated.app.status.unconfirmed).toBe(2_200);
  await people.reaches(updated.app, { unconfirmed: 0 });
});

test('a member on 0.3, who sends no receipts for calls, confirms them when asked', async () => {
  const { people, old, ann } = await pair(THIRD);
  const trip = await people.until(ann.accept(await (await old.group('trip')).invite()));
  const { app, add } = await runList(ann, trip);
  await people.pass(30_000);
  for (const count of [1, 2]) {
    await add(count);
    await people.pass(25_000);
    expect(app.status).toMatchObject({ unconfirmed: 0, isCaughtUp: true });
  }
  await people.until(old.close());
});
