/** The audit across crashes and truncations of the journal. */
import { expect, test } from '@jest/globals';
import { LARGE, SmallTown } from '../../runtime/host/small-journal.ts';
import { strandedAt } from './town.ts';

test.each([
  ['leave', 'runs'],
  ['crash', 'runs'],
  ['crash', 'is closed'],
] as const)('after a %s, a start counts the lines that left the journal while the app %s, once', async (end, app) => {
  const town = new SmallTown();
  const [ann, bob] = await town.friends(['ann', 'bob'], false);
  await town.come(ann);
  await town.publish(ann, 80, LARGE);
  if (app === 'is closed') await town.until(ann.app.close());
  await town.fill(ann, 1);
  await town[end](ann);
  await town.visit(ann);
  await town.visit(ann);
  const evicted = strandedAt(ann).filter((event) => !event.startsWith('closed'));
  await town.meet(ann, bob);
  const counts = evicted.map((event) => Number(/^evicted (\d+)$/.exec(event)?.[1]));
  expect(counts.reduce((sum, count) => sum + count)).toBe(80 - bob.got.length);
});

test('a crash does not make a start forget that each friend has the lines', async () => {
  const town = new SmallTown();
  const [bob, ann, cat] = await town.friends(['bob', 'ann', 'cat'], false);
  for (const one of [ann, bob, cat]) await town.come(one);
  await town.publish(ann, 5);
  await town.pass(5_000);
  await town.crash(ann);
  for (const one of [bob, cat]) await town.leave(one);
  await town.visit(ann, () => ann.app.configure({ tell: { label: 'family' } }));
  expect(strandedAt(ann)).toEqual([]);
});
