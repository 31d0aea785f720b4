/** A store in a group waits for a long backlog, and its status says how far that has come. */
import { expect, test } from '@jest/globals';
import { withGossip, type AppStatus } from '../../../src/index.ts';
import { Timed, type Device } from '../../extensions/groups/support/timed.ts';

const CHANGES = 400;

async function runCounter(world: Timed, { node, trip }: Device) {
  let state = { count: 0, filler: '', own: false };
  let notify = (): void => undefined;
  const shown: number[] = [];
  const set = (next: typeof state): void => void shown.push((state = next).count);
  const subscribe = (listener: () => void) => ((notify = listener), () => undefined);
  const access = { get: () => state, set, subscribe, initial: state };
  const app = await world.until(node.run('counter', withGossip({}, { state: access }), { in: trip }));
  const edit = (change: Partial<typeof state>) => ((state = { ...state, ...change }), notify(), app.saved());
  return { app, shown, edit, read: () => state };
}

/** Bob's app runs before the backlog begins to arrive. */
async function returning() {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const hers = await runCounter(world, ann);
  await bob.stop();
  for (let count = 1; count <= CHANGES; count += 1)
    await world.until(hers.edit({ count, filler: String(count).padEnd(7_000) }));
  const his = await runCounter(world, await bob.start());
  return { world, ann, hers, his };
}

test('the store is set once, and the progress rises to a fixed total', async () => {
  const { world, his } = await returning();
  const statuses: (AppStatus & { count: number })[] = [];
  his.app.status$.subscribe((status) => statuses.push({ ...status, count: his.read().count }));
  await world.settle();
  expect(his.shown).toEqual([0, CHANGES]);
  const steps = statuses.flatMap(({ progress }) => progress ?? []);
  expect(new Set(steps.map(({ total }) => total)).size).toBe(1);
  expect(steps.at(-1)!.done).toBeGreaterThan(steps[0]!.done);
  expect(statuses.find(({ isCaughtUp }) => isCaughtUp)).toMatchObject({ count: CHANGES });
  expect(his.app.status.progress).toBeUndefined();
});

test('an edit in the middle counts', async () => {
  const { world, hers, his } = await returning();
  while ((his.app.status.progress?.done ?? 0) < 50) await world.settle(5);
  await world.until(his.edit({ own: true }));
  await world.settle();
  for (const { read } of [hers, his]) expect(read()).toMatchObject({ count: CHANGES, own: true });
});

test('the store shows what has arrived if the sender leaves in the middle', async () => {
  const { world, ann, his } = await returning();
  while ((his.app.status.progress?.done ?? 0) < 50) await world.settle(5);
  await ann.stop();
  await world.settle();
  expect([his.read().count >= 40, his.read().count < CHANGES]).toEqual([true, true]);
  expect(his.app.status.progress).toBeUndefined();
});
