/** Handlers that return a promise: quick ones share their writes, and all run one at a time. */
import { expect, test } from '@jest/globals';
import { circleOf, lines, type Scene } from './circle.ts';

test('a backlog for a handler that settles at once takes a write for many messages, and keeps its order', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', { bob: { handle: () => Promise.resolve() } });
  const before = bob.disk.writes;
  await ann.say(lines(600));
  await circle.pass(5_000);
  expect(bob.heard).toEqual(lines(600));
  expect(bob.disk.writes - before).toBeLessThan(60);
});

test('a slow handler has its record on disk before the next one ends, so a kill repeats only the running one', async () => {
  const { circle, ann, bob }: Scene = await circleOf('ann-bob', { bob: { handle: () => circle.nap(2_000) } });
  await ann.say(lines(6));
  await circle.pass(6_500);
  expect(bob.heard).toEqual(lines(3));
  await bob.kill();
  await bob.start();
  await circle.pass(30_000);
  expect(bob.heard).toEqual(lines(6));
});
