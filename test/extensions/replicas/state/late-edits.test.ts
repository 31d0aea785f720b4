import { expect, test } from '@jest/globals';
import { pairIn, PLACES } from '../object/pair.ts';
import { notes } from './notes.ts';

test.each(PLACES)('%s, a late burst beneath checkpoints costs one rebuild, and the next start none', async (place) => {
  const { world, ann, bob, run } = await pairIn(place);
  const wasCaughtUp: boolean[] = [];
  const migrations = [{ up: (data: object): object => (wasCaughtUp.push(isCaughtUp()), data) }];
  const [hers, his, again] = [notes({ migrations }), notes({}), notes({ migrations })];
  let isCaughtUp = (): boolean => app.status.isCaughtUp;
  await ann.stop();
  await run(bob, his.agent);
  his.type('larger than a payload '.repeat(10_000));
  for (let n = 1; n <= 30; n += 1) await Promise.resolve(his.store.setState({ cards: [`late ${n}`] }));
  await world.settle(1_000);
  await bob.stop();
  const app = await run(await ann.start(), hers.agent);
  for (let x = 1; x <= 1_100; x += 1) await Promise.resolve(hers.store.setState({ x }));
  await world.settle(1_000);
  const old = await run(await bob.start(), notes({}).agent);
  await world.settle();
  expect(hers.now()).toEqual({ ...his.now(), x: 1_100 });
  expect([app.status.isCaughtUp, old.status.isOutdated, old.status.isCaughtUp]).toEqual([true, true, false]);
  expect(wasCaughtUp.splice(0)).toEqual([false, false]);
  await ann.stop();
  isCaughtUp = () => false;
  await run(await ann.start(), again.agent);
  // One run compares the step's result with the saved one. A rebuild would take two more.
  expect([again.now(), wasCaughtUp.length]).toEqual([hers.now(), 1]);
});
