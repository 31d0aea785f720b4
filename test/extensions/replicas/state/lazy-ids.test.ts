import { expect, test } from '@jest/globals';
import { IDLE_STEPS, LazyIds, OpenIds } from '../../../../src/extensions/replicas/state/lazy-ids.ts';
import { packRuns, unpackRuns } from '../../../../src/extensions/replicas/state/packed-runs.ts';

test('runs with the largest numbers come back from a text that JSON does not escape', () => {
  const runs = [0, 0, 15, 0, 15, -16, 40, 2 ** 48 - 1, 1, 1, 3, -(2 ** 30)];
  const text = packRuns(runs);
  expect([unpackRuns(text), JSON.stringify(text)]).toEqual([runs, `"${text}"`]);
});

test('only the ids of a string that steps have left alone are packed again', () => {
  const [open, idle, busy] = [new OpenIds(), LazyIds.of('idle'), LazyIds.of('busy')];
  const before = [open.open(idle), open.open(busy)];
  idle.open().cut([idle.origin, 1, 2], 'idle');
  for (let step = 0; step < 2 * IDLE_STEPS; step += 1) open.open(busy);
  expect([idle.open() === before[0], busy.open() === before[1]]).toEqual([false, true]);
  expect(idle.open().toJSON()).toEqual([idle.origin, [idle.origin], [0, 0, 1, 0, 1, -2, 0, 3, 1]]);
});
