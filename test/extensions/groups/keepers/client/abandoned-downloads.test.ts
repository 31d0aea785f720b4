/** A device downloads a replica from one store at a time. An abandoned download must not block the next one. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { KeeperStoreClient } from '../../../../../src/extensions/keepers/keeper-store-client.ts';
import type { Replica } from '../../../../../src/extensions/groups/sync/anti-entropy.ts';
import { DocumentIndex } from '../../../../../src/extensions/groups/sync/document-index.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../../support/timed.ts';

afterEach(() => void jest.restoreAllMocks());

/** Bob has written to a group of protocol v2 while Ann and Cat were offline. Now only Ann and the keeper are online. */
async function leftAtKeeper(write: (bob: Device) => void) {
  const world = new Timed(2);
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const keeper = await world.device('Keeper', { storeForFriends: true });
  for (const friend of [ann, bob, cat]) await friend.befriend(keeper);
  await world.settle();
  for (const device of [ann, cat]) await device.stop();
  write(bob);
  await world.settle();
  await bob.stop();
  await ann.start();
  await world.settle();
  return { world, ann, cat, keeper };
}

/** Leaves the next request for a chain's items unanswered. Resolves when that request is made. */
function stallNextRead(): Promise<void> {
  return new Promise((resolve) => {
    jest.spyOn(KeeperStoreClient.prototype, 'read').mockImplementationOnce(() => {
      resolve();
      return () => undefined;
    });
  });
}

/** A replica whose content is the largest number that any member has written. */
function maximum(value: number): Replica {
  return {
    summary: () => value,
    lacks: (theirs) => Number(theirs) > value,
    missing: (theirs) => (Number(theirs) < value ? Uint8Array.of(value) : undefined),
    merge: ([theirs = 0]) => {
      const before = value;
      value = Math.max(value, theirs);
      return value !== before;
    },
  };
}

test('a keeper stays in use after a key rotation during a download from its store of group protocol v2', async () => {
  // Nobody lists the document, as in 0.9, so its download begins only when the app opens it.
  jest.spyOn(DocumentIndex.prototype, 'hold').mockReturnValue(undefined);
  const { world, ann, cat, keeper } = await leftAtKeeper(({ trip }) => openDoc(trip).getText('text').insert(0, 'milk'));
  await world.until(ann.trip.upgrade());
  await world.settle();
  const stalled = stallNextRead();
  const text = openDoc(ann.trip).getText('text');
  await world.until(stalled);
  await world.until(ann.trip.remove(cat.id));
  await world.settle();
  expect(ann.trip.keepers).toMatchObject([{ id: keeper.id, hasAll: true }]);
  expect(text.toJSON()).toBe('milk');
});

test('a replica that the app stops sharing during its download is downloaded when it is shared again', async () => {
  const { world, ann } = await leftAtKeeper(({ trip }) => void trip.share('score', maximum(7)));
  const score = maximum(0);
  const stalled = stallNextRead();
  const unshare = ann.trip.share('score', score);
  await world.until(stalled);
  unshare();
  await world.settle();
  ann.trip.share('score', score);
  await world.settle();
  expect(score.summary()).toBe(7);
});

test.each([false, true])(
  'a document that the app closes during its download is saved, restart: %s',
  async (restarts) => {
    const { world, ann } = await leftAtKeeper(({ trip }) => openDoc(trip).getText('text').insert(0, 'milk'));
    const stalled = stallNextRead();
    const closed = openDoc(ann.trip);
    await world.until(stalled);
    closed.destroy();
    await world.settle();
    if (restarts) await ann.stop().then(() => ann.start());
    const text = openDoc(ann.trip).getText('text');
    await world.settle();
    expect([closed.getText('text').toJSON(), text.toJSON()]).toEqual(['', 'milk']);
  },
);
